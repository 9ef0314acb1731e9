// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"context"
	"strings"
	"testing"

	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"go.opentelemetry.io/otel/trace"
)

func TestWithoutAProviderThereIsNoTracer(t *testing.T) {
	if globalTracer() != nil {
		t.Error("OpenTelemetry's placeholder is not recognised")
	}
}

func TestEveryWayToSendCarriesItsSpanUnlessTheRecordHasOne(t *testing.T) {
	client, topic := withTopic(t)
	recorder := tracetest.NewSpanRecorder()
	client.producer.tracer = sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(recorder)).Tracer("")
	spare, own := make([]Header, 0, 2), strings.Repeat("2e", 8)

	must(client.Send(t.Context(), topic, Record{Headers: spare}))
	must(client.Append(t.Context(), topic, 0, Record{}))
	must(0, client.NewTransactionalProducer(topic, TransactionOptions{}).Transact(t.Context(), func(tx *Transaction) error {
		return tx.Send(topic, Record{})
	}))
	var want, got []string
	for _, span := range recorder.Ended() {
		want = append(want, span.SpanContext().SpanID().String())
	}
	headers := []Header{{"traceparent", []byte("00-" + own + own + "-" + own + "-01")}, {"tracestate", []byte{0xff}}}
	must(client.Send(t.Context(), topic, Record{Headers: headers}))

	must(0, client.Read(t.Context(), topic, ReadOptions{Start: AtOffset(3), UntilEnd: true}, func(ctx context.Context, r *Record) error {
		got = append(got, trace.SpanContextFromContext(r.TraceContext(ctx)).SpanID().String())
		return nil
	}))
	expectEqual(t, got, append(want, own))
	expectEqual(t, spare[:1], []Header{{}})
}
