package org.steelworks.ops.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.steelworks.ops.lab.Lab;

/** An HTTP probe of a container, sent from the lab's bridge. */
final class Probe {
    private final JsonNode spec;
    private final ProcessBuilder request;
    private long dueNs = System.nanoTime();
    private int failures;
    private boolean hasPassed;

    Probe(Lab lab, String address, JsonNode container, String kind) {
        this.spec = container.required(kind);
        String port = "";
        for (JsonNode declared : container.path("ports")) {
            if (declared.path("name").equals(spec.at("/httpGet/port"))) {
                port = declared.path("containerPort").asText();
            }
        }
        this.request = Programs.withOnly(Map.of(), new ProcessBuilder());
        request.command().addAll(lab.bridgeCommandPrefix());
        String url = "http://" + address + ":" + Integer.parseInt(port)
                + spec.at("/httpGet/path").asText();
        request.command()
                .addAll(List.of(
                        "curl", "-qsf", "-m", spec.path("timeoutSeconds").asText(), url));
    }

    void sendIfDue() throws IOException {
        if (System.nanoTime() - dueNs >= 0) {
            dueNs = System.nanoTime()
                    + Duration.ofSeconds(spec.path("periodSeconds").asInt()).toNanos();
            failures = Programs.run(request).exitCode() == 0 ? 0 : failures + 1;
            hasPassed |= failures == 0;
        }
    }

    boolean hasFailed() {
        return failures >= spec.path("failureThreshold").asInt();
    }

    boolean passes() {
        return hasPassed && !hasFailed();
    }
}
