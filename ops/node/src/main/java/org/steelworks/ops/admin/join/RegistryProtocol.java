package org.steelworks.ops.admin.join;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.steelworks.ops.admin.join.JoinJson.JSON;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.core.node.Dismissals;
import org.steelworks.core.node.Revocations;

/**
 * The protocol of a control node's registry port. Each TLS connection carries one request and one response, as
 * length-prefixed JSON.
 */
final class RegistryProtocol {
    /** The common name in the certificate of {@code steel cert}. A machine's name cannot contain a space. */
    static final String ADMINISTRATOR = "steel cert";

    static final String TLS = "TLSv1.3";

    private static final int PORT_OFFSET = 100;
    private static final int MAX_PORT = 65_535;

    private RegistryProtocol() {}

    /** The registry port of a control node, which follows from the port of its control link. */
    static int port(int controlPort) {
        return controlPort + PORT_OFFSET <= MAX_PORT ? controlPort + PORT_OFFSET : controlPort - PORT_OFFSET;
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
    @JsonSubTypes({
        @JsonSubTypes.Type(name = "check", value = Check.class),
        @JsonSubTypes.Type(name = "enrol", value = Enrol.class),
        @JsonSubTypes.Type(name = "readmit", value = Readmit.class),
        @JsonSubTypes.Type(name = "fetch", value = Fetch.class),
        @JsonSubTypes.Type(name = "survey", value = Survey.class),
        @JsonSubTypes.Type(name = "revoke", value = Revoke.class),
        @JsonSubTypes.Type(name = "revoke-invitation", value = RevokeInvitation.class),
        @JsonSubTypes.Type(name = "set-keys", value = SetKeys.class)
    })
    sealed interface Request {}

    /** Asks whether a machine could enrol, and changes nothing. Answered by {@link Usable}. */
    record Check(Invitation invitation, String name, String host) implements Request {}

    /**
     * Asks for a certificate. Answered by {@link Enrolled}.
     *
     * @param proof the signature of {@link #signedPayload} with the private key of {@code key}
     */
    record Enrol(Invitation invitation, String name, String host, byte[] key, byte[] proof) implements Request {
        static byte[] signedPayload(String name, String host) {
            return ("enrol " + name + " at " + host).getBytes(UTF_8);
        }
    }

    /**
     * A dismissed machine enrols again with the certificate that it presents, so that its processes can keep running.
     * Answered by {@link Current}.
     */
    record Readmit(Invitation invitation, String host, byte[] key) implements Request {}

    /** A node asks for {@link Current}, and reports which version it has stored. */
    record Fetch(long stored) implements Request {}

    /**
     * Queries the members' progress. This request and those below are for the administrator only, and are answered by
     * {@link Progress}.
     */
    record Survey() implements Request {}

    /** @param force whether an unknown name is revoked too */
    record Revoke(String name, Instant time, boolean force) implements Request {}

    record RevokeInvitation(String id) implements Request {}

    /** Replaces the data keys, unless they differ from {@code expected}. */
    record SetKeys(List<String> expected, List<String> keys) implements Request {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
    @JsonSubTypes({
        @JsonSubTypes.Type(name = "refused", value = Refused.class),
        @JsonSubTypes.Type(name = "dismissed", value = Dismissed.class),
        @JsonSubTypes.Type(name = "unavailable", value = Unavailable.class),
        @JsonSubTypes.Type(name = "usable", value = Usable.class),
        @JsonSubTypes.Type(name = "enrolled", value = Enrolled.class),
        @JsonSubTypes.Type(name = "current", value = Current.class),
        @JsonSubTypes.Type(name = "progress", value = Progress.class)
    })
    sealed interface Answer {}

    /** A final refusal: nothing was changed, and every control node would respond the same way. */
    record Refused(String reason) implements Answer {}

    /** The refusal of a dismissed machine's {@link Fetch}. The machine may send {@link Readmit}. */
    record Dismissed(String reason) implements Answer {}

    /** This control node cannot answer now; another may. */
    record Unavailable(String reason) implements Answer {}

    record Usable(int usesLeft) implements Answer {}

    record Enrolled(byte[] certificate, byte[] issuer, List<String> roles, String dataKey) implements Answer {}

    /**
     * @param pauseMs the delay before the node's next {@link Fetch}
     * @param dismissals null until an ephemeral machine has enrolled, because earlier releases refuse unknown fields
     */
    record Current(
            long version,
            Revocations revoked,
            List<String> dataKeys,
            long pauseMs,
            @JsonInclude(JsonInclude.Include.NON_NULL) Dismissals dismissals)
            implements Answer {}

    /**
     * How far a change has propagated.
     *
     * @param stored the version that each member last reported to this control node
     * @param invitation the id of the invitation that a revoked machine enrolled with, or empty
     */
    record Progress(Current current, Set<String> members, Map<String, Long> stored, String invitation)
            implements Answer {}

    static void write(OutputStream out, Object message) throws IOException {
        byte[] json = JSON.writeValueAsBytes(message);
        out.write(ByteBuffer.allocate(Integer.BYTES + json.length)
                .putInt(json.length)
                .put(json)
                .array());
    }

    static <T> T read(InputStream in, Class<T> type, int maxBytes) throws IOException {
        byte[] header = in.readNBytes(Integer.BYTES);
        if (header.length < Integer.BYTES) {
            throw new EOFException("the connection was closed");
        }
        int length = ByteBuffer.wrap(header).getInt();
        if (length < 0 || length > maxBytes) {
            throw new IOException("a message of " + length + " bytes exceeds the limit of " + maxBytes);
        }
        return JSON.readValue(in.readNBytes(length), type);
    }
}
