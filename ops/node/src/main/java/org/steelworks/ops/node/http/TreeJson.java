package org.steelworks.ops.node.http;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.steelworks.ops.node.status.Branch;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.Health;
import org.steelworks.ops.node.status.HourStrip;
import org.steelworks.ops.node.status.SupervisionTree;

/** The API's form of the {@link SupervisionTree}. */
final class TreeJson {
    private TreeJson() {}

    static ObjectNode of(ClusterSnapshot snapshot) {
        ObjectNode body = JsonNodeFactory.instance.objectNode().put("time", time(snapshot.takenAtMs()));
        ArrayNode machines = body.putArray("machines");
        SupervisionTree.of(snapshot).forEach(machine -> put(machines.addObject(), machine, snapshot.takenAtMs()));
        return body;
    }

    private static void put(ObjectNode node, Branch branch, long nowMs) {
        Health health = branch.health();
        node.put("id", branch.id())
                .put("role", branch.role())
                .put("job", branch.job())
                .put("condition", health.condition().key())
                .put("since", time(health.sinceMs()))
                .put("mailbox", branch.mailbox())
                .put("restarts", health.failures());
        ArrayNode failures = node.putArray("failures");
        for (Health.Failure failure : health.recent()) {
            ObjectNode entry = failures.addObject().put("time", time(failure.atMs()));
            entry.put(
                    "cause",
                    branch.isMachine()
                            ? "the machine stopped answering"
                            : failure.cause().english());
            failure.jobs().forEach(entry.putArray("jobs")::add);
        }
        ObjectNode hour = node.putObject("last_hour");
        ArrayNode conditions = hour.putArray("conditions");
        ArrayNode mailboxes = hour.putArray("mailboxes");
        for (HourStrip.Cell cell : health.strip().cells(nowMs)) {
            conditions.add(cell == null ? null : cell.condition().key());
            mailboxes.add(cell == null ? 0 : cell.mailbox());
        }
        ArrayNode children = node.putArray("children");
        branch.children().forEach(child -> put(children.addObject(), child, nowMs));
    }

    private static @Nullable String time(long ms) {
        return ms == 0 ? null : Instant.ofEpochMilli(ms).toString();
    }
}
