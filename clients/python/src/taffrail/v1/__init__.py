# SPDX-License-Identifier: Apache-2.0
"""Messages and stubs of Taffrail's gRPC API."""

import warnings

# The stubs are for protobuf 5 and later. Some versions 6 warn of that, although they run them.
warnings.filterwarnings("ignore", "Protobuf gencode version .* at taffrail/v1/", UserWarning)
