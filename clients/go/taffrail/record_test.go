// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"encoding/json"
	"errors"
	"slices"
	"testing"
	"time"

	pb "taffrail.io/api/taffrail/v1"
)

func TestAHeaderIsReadByNameAndReplacedOnlyInTheCopy(t *testing.T) {
	original := Record{Headers: []Header{{"a", []byte("1")}, {"b", []byte("2")}, {"a", []byte("3")}}}
	changed := original.WithHeader("a", "4")
	expectEqual(t, changed.Headers, []Header{{"b", []byte("2")}, {"a", []byte("4")}})
	expectEqual(t, []string{original.Header("a"), original.Header("b"), original.Header("A")}, []string{"3", "2", ""})

	due := changed.WithDeliverAt(time.UnixMilli(5)).WithDeliverAt(time.UnixMilli(7))
	expectEqual(t, due.Header(deliverAtHeader), "7")
	expectEqual(t, due.WithDeliverAt(time.Time{}), changed)
}

func TestAValueThatIsNotJSONIsNamedByItsPlace(t *testing.T) {
	var order struct{ ID int }
	record := Record{Topic: "orders", Partition: 2, Offset: 7}
	expectMessage(t, record.DecodeJSON(&order), "topic orders, partition 2, offset 7: the record is a tombstone")

	record.Value = []byte("paid")
	err := record.DecodeJSON(&order)
	expectMessage(t, err, "topic orders, partition 2, offset 7")
	expectEqual(t, errors.As(err, new(*json.SyntaxError)), true)

	record.Value = []byte(`{"id":4}`)
	must(0, record.DecodeJSON(&order))
	expectEqual(t, order.ID, 4)
}

func TestAValueIsEncodedAsJSON(t *testing.T) {
	record := must(Record{Key: []byte("k")}.WithJSON(map[string]int{"id": 4}))
	expectEqual(t, record, Record{Key: []byte("k"), Value: []byte(`{"id":4}`)})
	expectMessage(t, errorOf(record.WithJSON(func() {})), "cannot encode the value as JSON")
}

func TestTheRetentionOfATopicMayHaveAUnit(t *testing.T) {
	client, topic := withTopic(t)
	must(0, client.CreateTopic(t.Context(), NewTopic{Name: topic + "-3d", Config: map[string]string{"retention.ms": "3d"}}))
	configs := must(client.DescribeTopic(t.Context(), topic+"-3d")).GetConfigs()
	expectEqual(t, slices.ContainsFunc(configs, func(c *pb.ConfigEntry) bool { return c.GetValue() == "259200000" }), true)
}
