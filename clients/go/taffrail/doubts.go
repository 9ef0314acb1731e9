// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"fmt"
	"log/slog"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

const rackVariable = "TAFFRAIL_CLIENT_RACK"

var (
	credentialVariables = []string{"TAFFRAIL_CLIENT_TLS_CA", "TAFFRAIL_CLIENT_TLS_CERT", "TAFFRAIL_CLIENT_TLS_KEY", "TAFFRAIL_CLIENT_TOKEN_FILE"}
	knownVariables      = append([]string{"TAFFRAIL_BOOTSTRAP", profileVariable, fileVariable, rackVariable}, credentialVariables...)
	similarVariable     = regexp.MustCompile(`^TAFFRAIL_(CLIENT|BOOT|PROF)`)
	kubernetesVariable  = regexp.MustCompile(`_(PORT|SERVICE)`)
)

// doubts warns of input that is probably a mistake, but with which released programs run. Thread-safe.
type doubts struct {
	logger *slog.Logger
	warned sync.Map
}

// warn logs each mistake once, because a program may repeat it with each record.
func (d *doubts) warn(name, format string, values ...any) {
	if _, known := d.warned.LoadOrStore([2]string{name, format}, true); !known {
		d.logger.Warn("taffrail: " + name + " " + fmt.Sprintf(format, values...))
	}
}

// isUsualTime accepts the years 1973 to 5138. The present is outside of them in any other unit.
func isUsualTime(ms int64) bool { return ms >= 1e11 && ms < 1e14 }

// ofDuration finds a number without a unit, which Go takes for nanoseconds.
func (d *doubts) ofDuration(name string, value time.Duration) {
	if value > 0 && value < time.Millisecond {
		d.warn(name, "is %v: multiply the number by a unit, such as time.Second", value)
	}
}

// ofBrokerTimeout checks a duration that is sent as milliseconds, where 0 stands for the default.
func (d *doubts) ofBrokerTimeout(name string, value time.Duration) {
	if value > -time.Millisecond && value < time.Millisecond {
		d.warn(name, "is %v, so the default applies: pass at least time.Millisecond", value)
	} else if value.Milliseconds() > math.MaxInt32 {
		d.warn(name, "is %v, and is shortened to 24 days", value)
	}
}

func (d *doubts) ofStart(start Start) {
	if ms := start.at.GetTimestampMs(); ms > 0 && !isUsualTime(ms) {
		d.warn("AtTime", "is %v: check the unit from which it was computed", time.UnixMilli(ms).UTC())
	}
}

func (d *doubts) ofSettings(s *settings) {
	d.ofDuration("WithDeliveryTimeout", s.deliveryTimeout)
	d.ofDuration("WithRequestTimeout", s.requestTimeout)
	d.ofDuration("WithConnectTimeout", s.connectTimeout)
	if s.linger <= time.Microsecond { // some microseconds can be meant
		d.ofDuration("WithLinger", s.linger)
	}
	if s.linger >= s.deliveryTimeout {
		d.warn("WithLinger", "is not below WithDeliveryTimeout, so records can fail unsent")
	}
	if s.batchBytes != defaultBatchBytes && s.batchBytes > s.bufferBytes {
		d.warn("WithBatchBytes", "is above WithBufferBytes, so no batch reaches that size")
	}
	if s.lazy && s.connectTimeout != defaultConnectTimeout {
		d.warn("WithConnectTimeout", "has no effect together with WithoutWaiting")
	}
	if s.credentialsRepeat {
		d.warn("WithCredentials", "is given twice, and only the last one counts: name all files in one")
	}
}

// ofVariables names those that are misspelt, and those that Connect has neither read nor replaced.
func (d *doubts) ofVariables(environment []string, hasCredentials, hasRack bool) {
	for _, each := range environment {
		name, value, _ := strings.Cut(each, "=")
		isUnused := (name == rackVariable && !hasRack) || (slices.Contains(credentialVariables, name) && !hasCredentials)
		if isUnused && strings.TrimSpace(value) != "" {
			d.warn(name, "is ignored, because Connect has an address or a profile")
		} else if similarVariable.MatchString(name) && !kubernetesVariable.MatchString(name) && !slices.Contains(knownVariables, name) {
			d.warn(name, "is ignored: clients read only %s", strings.Join(knownVariables, ", "))
		}
	}
}

func (d *doubts) ofReading(options ReadOptions) {
	d.ofStart(options.Start)
	if options.Partitions != nil && len(options.Partitions) == 0 {
		d.warn("Partitions", "is empty, so all partitions are read")
	}
	if options.UntilEnd && options.Start.at.GetAnchor() == Latest().at.GetAnchor() {
		d.warn("UntilEnd", "with Latest ends at once; see LastRecords")
	}
}

func (d *doubts) ofPartition(r *Record) {
	if r.hasUnusedPartition() || r.hasChangedPartition() {
		d.warn("Record.Partition", "is %d, but is ignored without Pinned: true", r.Partition)
	}
}

func (d *doubts) ofRecord(topic string, r *Record) {
	if !r.wasRead() {
		if r.Topic != "" && r.Topic != topic {
			d.warn("Record.Topic", "is %q, but the record goes to %q, which the call names", r.Topic, topic)
		}
		if r.Offset != 0 || r.LeaderEpoch != 0 {
			d.warn("Record.Offset", "and LeaderEpoch are ignored; to store a record only at an offset, use AppendAt")
		}
	}
	if ms := r.Timestamp.UnixMilli(); ms > 0 && !r.wasRead() && !isUsualTime(ms) {
		d.warn("Record.Timestamp", "is %v: check the unit from which it was computed", time.UnixMilli(ms).UTC())
	}
	for _, header := range r.Headers {
		if len(header.Key) == len(deliverAtHeader) {
			d.ofDueTime(header)
		}
	}
}

func (d *doubts) ofDueTime(header Header) {
	if header.Key != deliverAtHeader {
		if strings.EqualFold(strings.ReplaceAll(header.Key, "_", "-"), deliverAtHeader) {
			d.warn("Record.Headers", "has %s, which delays no task: use WithDeliverAt", header.Key)
		}
	} else if ms, err := strconv.ParseUint(string(header.Value), 10, 63); err != nil || (ms != 0 && !isUsualTime(int64(ms))) {
		d.warn("Record.Headers", "has %s: %.40q, which is not in milliseconds since 1970: check the unit", deliverAtHeader, string(header.Value))
	}
}
