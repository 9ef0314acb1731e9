// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"cmp"
	"context"
	"reflect"
	"regexp"
	"slices"
	"strconv"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	otelcodes "go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"
	"google.golang.org/grpc/metadata"
)

// maxOpenSpans limits the spans that last until the end of one transaction.
const maxOpenSpans = 10_000

var (
	sampledPattern   = regexp.MustCompile(`^00-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f][13579bdf]$`)
	printablePattern = regexp.MustCompile(`^[ -~]{1,512}$`)
)

// TraceContext returns ctx with the span that has sent the record, if its headers name one. A span
// that starts in this context continues the sender's trace.
func (r *Record) TraceContext(ctx context.Context) context.Context {
	headers := carrier(r.Headers)
	return propagation.TraceContext{}.Extract(ctx, &headers)
}

// globalTracer returns nil unless the application has set a provider. OpenTelemetry has no call for
// this question, and its placeholder would allocate for each record.
func globalTracer() trace.Tracer {
	provider := otel.GetTracerProvider()
	if t := reflect.TypeOf(provider); t.Kind() == reflect.Pointer && t.Elem().PkgPath() == "go.opentelemetry.io/otel/internal/global" {
		return nil
	}
	return provider.Tracer("taffrail.io/api/taffrail")
}

// startSend returns a span, and copies of the records with its context. A record's own header wins.
func startSend(ctx context.Context, tracer trace.Tracer, topic string, records []Record) (trace.Span, []Record) {
	ctx, span := tracer.Start(ctx, "send "+topic, trace.WithSpanKind(trace.SpanKindProducer), trace.WithAttributes(
		attribute.String("messaging.system", "taffrail"),
		attribute.String("messaging.operation.name", "send"),
		attribute.String("messaging.destination.name", topic),
	))
	traced := make([]Record, len(records))
	for i, r := range records {
		if headers := carrier(slices.Clip(r.Headers)); headers.Get("traceparent") == "" {
			propagation.TraceContext{}.Inject(ctx, &headers)
			r.Headers = headers
		}
		traced[i] = r
	}
	return span, traced
}

func endSend(span trace.Span, place *Stored, err error) {
	if err != nil {
		span.SetAttributes(attribute.String("error.type", cmp.Or(Reason(err), "_OTHER")))
		span.SetStatus(otelcodes.Error, err.Error())
	} else if place != nil {
		span.SetAttributes(
			attribute.String("messaging.destination.partition.id", strconv.Itoa(int(place.Partition))),
			attribute.Int64("taffrail.offset", place.Offset),
		)
	}
	span.End()
}

// traceHeader is the trace to which a broker adds its spans. Its zero value is none.
type traceHeader struct{ parent, state string }

func sampledTrace(headers carrier) (found traceHeader) {
	if parent := headers.Get("traceparent"); parent != "" && sampledPattern.MatchString(parent) {
		found.parent, found.state = parent, printablePattern.FindString(headers.Get("tracestate"))
	}
	return found
}

// outgoing adds the trace to the metadata of unary calls.
func (t traceHeader) outgoing(ctx context.Context) context.Context {
	if t.parent != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, "traceparent", t.parent)
	}
	if t.state != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, "tracestate", t.state)
	}
	return ctx
}

// carrier adapts a record's headers to OpenTelemetry.
type carrier []Header

func (c *carrier) Get(key string) string {
	for _, header := range *c {
		if header.Key == key {
			return string(header.Value)
		}
	}
	return ""
}

func (c *carrier) Set(key, value string) { *c = append(*c, Header{key, []byte(value)}) }

func (c *carrier) Keys() (keys []string) {
	for _, header := range *c {
		keys = append(keys, header.Key)
	}
	return keys
}
