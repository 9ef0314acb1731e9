// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"bytes"
	"fmt"
	"io"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	pb "taffrail.io/api/taffrail/v1"
)

type codec struct {
	compress   func(plain []byte) []byte
	decompress func(compressed []byte) ([]byte, error)
}

var codecs = map[Compression]codec{
	Gzip: {gzipCompress, gzipDecompress},
	LZ4:  {lz4Compress, lz4Decompress},
	Snappy: {
		func(plain []byte) []byte { return snappy.Encode(nil, plain) },
		func(compressed []byte) ([]byte, error) { return snappy.Decode(nil, compressed) },
	},
	Zstd: {
		func(plain []byte) []byte { return zstdEncoder().EncodeAll(plain, nil) },
		func(compressed []byte) ([]byte, error) { return zstdDecoder().DecodeAll(compressed, nil) },
	},
}

var accepted = []pb.Compression{pb.Compression(Gzip), pb.Compression(Snappy), pb.Compression(LZ4), pb.Compression(Zstd)}

// The constructors fail only for invalid options. Without a stream, they start no goroutine.
var (
	zstdEncoder = sync.OnceValue(func() *zstd.Encoder {
		encoder, _ := zstd.NewWriter(nil, zstd.WithWindowSize(1<<20), zstd.WithEncoderCRC(false))
		return encoder
	})
	zstdDecoder = sync.OnceValue(func() *zstd.Decoder {
		decoder, _ := zstd.NewReader(nil, zstd.WithDecoderMaxMemory(maxMessageBytes))
		return decoder
	})
	gzipWriters = sync.Pool{New: func() any { return gzip.NewWriter(nil) }}
)

func gzipCompress(plain []byte) []byte {
	var compressed bytes.Buffer
	writer := gzipWriters.Get().(*gzip.Writer)
	defer gzipWriters.Put(writer)
	writer.Reset(&compressed)
	_, _ = writer.Write(plain) // a bytes.Buffer never fails
	_ = writer.Close()
	return compressed.Bytes()
}

func gzipDecompress(compressed []byte) ([]byte, error) {
	reader, err := gzip.NewReader(bytes.NewReader(compressed))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(reader)
}

func lz4Compress(plain []byte) []byte {
	var compressed bytes.Buffer
	writer := lz4.NewWriter(&compressed)
	_ = writer.Apply(lz4.BlockSizeOption(lz4.Block64Kb), lz4.ChecksumOption(false)) // as Kafka's clients do
	_, _ = writer.Write(plain)
	_ = writer.Close()
	return compressed.Bytes()
}

func lz4Decompress(compressed []byte) ([]byte, error) {
	return io.ReadAll(lz4.NewReader(bytes.NewReader(compressed)))
}

// compress returns the records unchanged if they would grow, so that a batch stays within its limit.
func compress(plain []byte, wanted Compression) (Compression, []byte) {
	if codec, exists := codecs[wanted]; exists {
		if compressed := codec.compress(plain); len(compressed) < len(plain) {
			return wanted, compressed
		}
	}
	return NoCompression, plain
}

func decompress(batch *pb.RecordBatch) ([]byte, error) {
	if batch.GetCompression() <= pb.Compression_COMPRESSION_NONE {
		return batch.GetRecords(), nil
	}
	codec, exists := codecs[Compression(batch.GetCompression())]
	if !exists {
		return nil, fmt.Errorf("the broker sent %v, which this client did not accept", batch.GetCompression())
	}
	return codec.decompress(batch.GetRecords())
}
