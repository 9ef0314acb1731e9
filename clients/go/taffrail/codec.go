// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"bytes"
	"cmp"

	"google.golang.org/grpc/encoding"
	grpcproto "google.golang.org/grpc/encoding/proto"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/proto"

	pb "taffrail.io/api/taffrail/v1"
)

// bulkField is the number of both ConsumeResponse.batches and RecordBatch.records.
const bulkField = 15

// consumeCodec reads the responses of Consume with one copy of their records, where gRPC's own
// codec makes two.
type consumeCodec struct{ encoding.CodecV2 }

func newConsumeCodec() consumeCodec { return consumeCodec{encoding.GetCodecV2(grpcproto.Name)} }

func (consumeCodec) Unmarshal(data mem.BufferSlice, message any) error {
	response := message.(*pb.ConsumeResponse)
	parts := make([][]byte, len(data))
	for i, part := range data {
		parts[i] = part.ReadOnlyData()
	}
	// Unlike Materialize, Join does not clear the memory before it fills it.
	return unmarshalAround(bytes.Join(parts, nil), response, func(encoded []byte) error {
		batch := &pb.RecordBatch{}
		response.Batches = append(response.Batches, batch)
		return unmarshalAround(encoded, batch, func(records []byte) error {
			batch.Records = records
			return nil
		})
	})
}

// unmarshalAround merges all fields into the message, but passes the bulk field on without a copy.
func unmarshalAround(encoded []byte, into proto.Message, bulk func([]byte) error) error {
	merge := proto.UnmarshalOptions{Merge: true}
	field, merged := fields{data: encoded}, 0
	for start := 0; field.next(); start = field.at {
		if field.number == bulkField {
			if err := cmp.Or(merge.Unmarshal(encoded[merged:start], into), bulk(field.bytes())); err != nil {
				return err
			}
			merged = field.at
		}
	}
	return cmp.Or(field.err, merge.Unmarshal(encoded[merged:], into))
}
