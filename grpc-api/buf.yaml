# buf lint: run from this directory after `mvn initialize`, which unpacks the imported files.
version: v2
modules:
  - path: src/main/protobuf
    lint:
      use:
        - STANDARD
        - COMMENTS
  - path: target/imported-protos
    lint:
      ignore:
        - target/imported-protos
breaking:
  use:
    - FILE
  except:
    # Numbers are reserved for later fields, which must come before the batches. None was in use, because FILE lets no field be deleted.
    - RESERVED_MESSAGE_NO_DELETE
