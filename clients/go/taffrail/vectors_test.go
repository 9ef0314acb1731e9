// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/genproto/googleapis/rpc/code"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/status"

	pb "taffrail.io/api/taffrail/v1"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func vectors[T any](name, root string) (parsed T) {
	text := must(os.ReadFile(filepath.Join("..", "..", "vectors", name)))
	must(0, json.Unmarshal(bytes.ReplaceAll(text, []byte("$ROOT"), []byte(root)), &parsed))
	return parsed
}

type hexBytes []byte

func (h *hexBytes) UnmarshalText(text []byte) (err error) {
	*h, err = hex.AppendDecode([]byte{}, text)
	return err
}

func TestHashes(t *testing.T) {
	type vector struct {
		Key  hexBytes
		Hash uint32
	}
	for _, each := range vectors[struct{ Keys []vector }]("hashes.json", "").Keys {
		if got := murmur2(each.Key); got != each.Hash {
			t.Errorf("murmur2(%x) = %d, want %d", each.Key, got, each.Hash)
		}
	}
}

func recordsOf(batches ...*pb.RecordBatch) []Record {
	decoded := must(decode("t", 0, batches))
	return must(decoded.appendAll(nil))
}

type batchVector struct {
	Name    string
	Entry   hexBytes `json:"entry_hex"`
	Plain   hexBytes `json:"records_plain_hex"`
	AsEmpty hexBytes `json:"without_null_value_hex"`
	Records []struct {
		Key, Value  hexBytes
		OffsetDelta *int64 `json:"offset_delta"`
	}
}

func TestBatchesAreDecodedAndEncodedAgain(t *testing.T) {
	for _, vector := range vectors[struct{ Batches []batchVector }]("batches.json", "").Batches {
		var response pb.ConsumeResponse
		must(0, newConsumeCodec().Unmarshal(mem.BufferSlice{mem.SliceBuffer(vector.Entry)}, &response))
		batch, records := response.Batches[0], recordsOf(response.Batches...)
		if len(records) != len(vector.Records) {
			t.Fatalf("%s: %d records", vector.Name, len(records))
		}
		var encoded []byte
		delta := int64(-1)
		for i, want := range vector.Records {
			if delta++; want.OffsetDelta != nil {
				delta = *want.OffsetDelta
			}
			got := fmt.Sprintf("%d %#v %#v", records[i].Offset, records[i].Key, records[i].Value)
			if got != fmt.Sprintf("%d %#v %#v", batch.BaseOffset+delta, []byte(want.Key), []byte(want.Value)) {
				t.Errorf("%s: record %d is %s", vector.Name, i, got)
			}
			encoded = records[i].appendTo(encoded, records[i].Timestamp.UnixMilli()-batch.BaseTimestampMs)
		}
		if vector.AsEmpty != nil {
			vector.Plain = vector.AsEmpty
		}
		if !strings.HasPrefix(vector.Name, "compacted") && !bytes.Equal(encoded, vector.Plain) {
			t.Errorf("%s: encoded as %x", vector.Name, encoded)
		}
	}
}

func TestAChangedBitIsRetriedOnce(t *testing.T) {
	check := func(entry []byte, terms *pb.ConsumeOpen) error {
		var response pb.ConsumeResponse
		must(0, newConsumeCodec().Unmarshal(mem.BufferSlice{mem.SliceBuffer(entry)}, &response))
		return verify(&response, terms)
	}
	for _, vector := range vectors[struct{ Batches []batchVector }]("batches.json", "").Batches {
		must(0, check(vector.Entry, &pb.ConsumeOpen{}))
		// The checksum, each field that it covers, and the records
		for _, at := range []int{29, 39, 41, 43, 48, 53, 62, 71, 80, 85, 94} {
			if at == len(vector.Entry) {
				continue
			}
			changed, terms := bytes.Clone(vector.Entry), &pb.ConsumeOpen{VerifiesChecksums: true}
			changed[at] ^= 4
			for _, passes := range []bool{true, false} {
				if err := fromStatus(status.Convert(check(changed, terms))); err.Reason != "CORRUPT_LOG" || err.isPassing() != passes {
					t.Errorf("%s, byte %d: %#v", vector.Name, at, err)
				}
			}
		}
	}
}

func TestUnknownFieldsAreSkipped(t *testing.T) {
	batch := &pb.RecordBatch{RecordCount: 1, Records: must(hex.DecodeString("0a081201763a017840011001"))}
	if records := recordsOf(batch); len(records) != 1 || string(records[0].Value) != "v" {
		t.Errorf("decoded %v", records)
	}
}

func statusOf(reason, name string, retriable bool) *status.Status {
	s := must(status.New(codes.Code(code.Code_value[name]), "").WithDetails(&errdetails.DebugInfo{}))
	if reason != name {
		s = must(s.WithDetails(&errdetails.ErrorInfo{Domain: "taffrail.io", Reason: reason}))
	}
	if retriable {
		s = must(s.WithDetails(&errdetails.RetryInfo{}))
	}
	return s
}

func TestErrors(t *testing.T) {
	type row struct {
		Reason, Code, Outcome string
		Retriable             bool
	}
	for _, each := range vectors[struct{ Errors []row }]("errors.json", "").Errors {
		err := fromStatus(statusOf(each.Reason, each.Code, each.Retriable))
		if err.Reason != each.Reason || (each.Retriable && !err.isPassing()) || (err.storedNothing() && each.Outcome != "NOT_WRITTEN") {
			t.Errorf("%v became %#v", each, err)
		}
	}
	if !fromStatus(statusOf("NEWER", "UNAVAILABLE", false)).isPassing() || fromStatus(statusOf("NEWER", "RESOURCE_EXHAUSTED", false)).isPassing() {
		t.Error("an unknown reason is not judged by its code")
	}
}

func TestProfiles(t *testing.T) {
	type profileCase struct {
		Name, Profile              string
		Files, Variables, Expected map[string]string
	}
	load := func(root string) []profileCase {
		return vectors[struct{ Cases []profileCase }]("profiles.json", root).Cases
	}
	for i := range load("") {
		root := t.TempDir()
		each := load(root)[i]
		for name, text := range each.Files {
			must(0, os.MkdirAll(filepath.Dir(filepath.Join(root, name)), 0o700))
			must(0, os.WriteFile(filepath.Join(root, name), []byte(text), 0o600))
		}
		each.Variables["HOME"] = root + "/home"
		resolved, err := resolve("", each.Profile, Credentials{}, func(name string) (string, bool) {
			value, isSet := each.Variables[name]
			return value, isSet
		})
		files := resolved.files
		found := map[string]string{
			"bootstrap": strings.Join(resolved.addresses, ","), "rack": resolved.rack,
			"tls-ca": files.TLSCA, "tls-cert": files.TLSCert, "tls-key": files.TLSKey, "token-file": files.TokenFile,
		}
		maps.DeleteFunc(found, func(_, value string) bool { return value == "" || err != nil })
		if !maps.Equal(found, each.Expected) {
			t.Errorf("%s: found %v, %v", each.Name, found, err)
		}
	}
}
