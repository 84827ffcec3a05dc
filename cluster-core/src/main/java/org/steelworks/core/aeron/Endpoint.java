package org.steelworks.core.aeron;

/**
 * The address at which a process receives frames.
 *
 * @param machine identifies the media driver; processes with the same value share memory
 * @param stream the inbox's stream ID, unique per machine and never reused (see {@link StreamPlan#inboxStream})
 * @param udp {@code host:port}, or empty for local traffic only; port 0 lets the kernel choose
 */
public record Endpoint(String machine, int stream, String udp) {
    public Endpoint {
        if (machine.isBlank()) {
            throw new IllegalArgumentException("the endpoint of stream " + stream + " needs a machine name");
        }
        if (!udp.isEmpty() && !udp.matches("[A-Za-z0-9._\\[\\]:-]{1,255}:[0-9]{1,5}")) {
            throw new IllegalArgumentException("udp endpoint '" + udp + "' must look like 10.0.0.1:40100");
        }
    }
}
