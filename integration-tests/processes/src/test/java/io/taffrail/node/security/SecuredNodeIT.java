// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.security;

import io.taffrail.model.HostPort;
import io.taffrail.node.NodeProcess;
import io.taffrail.testsupport.FreePorts;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the tests that share one secured node. Each has its own principals and topics. */
@Timeout(120)
@Tag("processes")
class SecuredNodeIT {
    private static SecuredNode node;
    private static HostPort raft;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        raft = FreePorts.next();
        node =
                SecuredNode.start(
                        folder,
                        NodeProcess.SHORT_LIVED,
                        "http.metrics.protected=true",
                        "raft.listen=" + raft);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Nested
    class EveryMethod extends MethodWalkTests {
        EveryMethod() {
            super(SecuredNodeIT.node);
        }
    }

    @Nested
    class Identities extends IdentityTests {
        Identities() {
            super(SecuredNodeIT.node, SecuredNodeIT.raft);
        }
    }

    @Nested
    class Users extends UserTests {
        Users() {
            super(SecuredNodeIT.node);
        }
    }

    @Nested
    class Members extends MemberTests {
        Members() {
            super(SecuredNodeIT.node);
        }
    }

    @Nested
    class ProducerIds extends ProducerIdTests {
        ProducerIds() {
            super(SecuredNodeIT.node);
        }
    }

    @Nested
    class LateTokens extends LateTokenTests {
        LateTokens() {
            super(SecuredNodeIT.node);
        }
    }

    @Nested
    class Permissions extends PermissionTests {
        Permissions() {
            super(SecuredNodeIT.node);
        }
    }

    @Nested
    class Queues extends QueueTests {
        Queues() {
            super(SecuredNodeIT.node);
        }
    }

    @Nested
    class Quotas extends QuotaTests {
        Quotas() {
            super(SecuredNodeIT.node);
        }
    }

    @Nested
    class StreamEnds extends StreamEndTests {
        StreamEnds() {
            super(SecuredNodeIT.node);
        }
    }

    @Nested
    class Audit extends AuditTests {
        Audit() {
            super(SecuredNodeIT.node);
        }
    }
}
