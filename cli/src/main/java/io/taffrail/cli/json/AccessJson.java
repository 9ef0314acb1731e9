// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.json;

import com.fasterxml.jackson.core.JsonGenerator;
import io.taffrail.cli.JsonLines;
import io.taffrail.client.admin.AccessCheck;
import io.taffrail.model.access.AccessRule;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.access.Quota;
import io.taffrail.model.access.ResourceKind;
import java.io.IOException;

/** JSON of rules and quotas. */
public final class AccessJson {
    private AccessJson() {}

    /** Writes the fields of an AclRule. */
    public static void rule(JsonGenerator json, AccessRule rule) throws IOException {
        name(json, "principal", rule.principal());
        json.writeStringField("operation", "ACL_OPERATION_" + rule.operation().name());
        json.writeStringField("resourceKind", "ACL_RESOURCE_KIND_" + rule.kind().name());
        if (rule.kind() != ResourceKind.CLUSTER) {
            name(json, "resourceName", rule.name());
        }
    }

    /** Writes the fields of a PrincipalQuota. */
    public static void quota(JsonGenerator json, Quota quota) throws IOException {
        name(json, "principal", quota.principal());
        JsonLines.int64(json, "bytesInPerSecond", quota.bytesIn());
        JsonLines.int64(json, "bytesOutPerSecond", quota.bytesOut());
        JsonLines.int64(json, "requestsPerSecond", quota.requests());
    }

    /** Writes the fields of a CheckAccessResponse. */
    public static void check(JsonGenerator json, AccessCheck check) throws IOException {
        json.writeBooleanField("allowed", check.allowed());
        if (check.rule().isPresent()) {
            json.writeObjectFieldStart("rule");
            rule(json, check.rule().get());
            json.writeEndObject();
        }
        json.writeBooleanField("enforced", check.enforced());
    }

    private static void name(JsonGenerator json, String field, NamePattern pattern)
            throws IOException {
        json.writeObjectFieldStart(field);
        json.writeStringField("text", pattern.text());
        json.writeBooleanField("prefix", pattern.prefix());
        json.writeEndObject();
    }
}
