// Versions that the tests use when the commands in docs/reference/api.md name none
module example

go 1.26.0

require (
	google.golang.org/genproto/googleapis/rpc v0.0.0-20261208174415-ec42e8b014cb
	google.golang.org/grpc v1.86.0
	google.golang.org/protobuf v1.36.12
)
