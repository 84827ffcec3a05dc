package org.steelworks.core.aeron;

import java.util.regex.Pattern;

/**
 * The address at which a process receives frames.
 *
 * @param machine identifies the media driver; processes with the same value share memory
 * @param stream the inbox's stream ID, unique per machine and never reused (see {@link StreamPlan#inboxStream})
 * @param udp {@code host:port}, or empty for local traffic only; port 0 lets the kernel choose
 * @param router the {@code host:port} of the {@link MachineRouter} that delivers small items to this worker, or empty
 *     if there is none. Absent in older journals
 * @param frameBytes the largest UDP frame that reaches the process, or 0 if it is unknown, as in older journals
 */
public record Endpoint(String machine, int stream, String udp, String router, int frameBytes) {
    private static final Pattern ADDRESS = Pattern.compile("[A-Za-z0-9._\\[\\]:-]{1,255}:[0-9]{1,5}");

    public Endpoint {
        router = router == null ? "" : router;
        if (machine.isBlank()) {
            throw new IllegalArgumentException("the endpoint of stream " + stream + " needs a machine name");
        }
        requireAddressOrEmpty(udp);
        requireAddressOrEmpty(router);
    }

    public Endpoint(String machine, int stream, String udp, String router) {
        this(machine, stream, udp, router, 0);
    }

    /** Creates an endpoint without a router. */
    public Endpoint(String machine, int stream, String udp) {
        this(machine, stream, udp, "");
    }

    static boolean isAddress(String text) {
        return ADDRESS.matcher(text).matches();
    }

    private static void requireAddressOrEmpty(String text) {
        if (!text.isEmpty() && !isAddress(text)) {
            throw new IllegalArgumentException("udp endpoint '" + text + "' must look like 10.0.0.1:40100");
        }
    }
}
