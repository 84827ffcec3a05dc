package org.steelworks.core.tcp;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.List;
import java.util.function.Supplier;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * The start of a connection. Both ends prove that they have the cluster's secret, and derive keys that no other connection has.
 *
 * <pre>
 * receiver: greeting = magic (8) | receiver's random number (16)
 * sender:   request  = sender's random number (16) | proof (32)
 * receiver: answer   = proof (32), or zeros if it refuses the request
 * </pre>
 *
 * A proof is an HMAC-SHA256 of its author's role, both random numbers and the stream id of the receiving process. A recorded
 * handshake is therefore useless on another connection. A cluster without a secret uses a public one, which proves nothing.
 */
final class Handshake {
    private static final byte[] MAGIC = "STEELTC1".getBytes(StandardCharsets.US_ASCII);
    private static final int NONCE_BYTES = 16;
    private static final int PROOF_BYTES = 32;

    static final int GREETING_BYTES = MAGIC.length + NONCE_BYTES;
    static final int REQUEST_BYTES = NONCE_BYTES + PROOF_BYTES;
    static final int RESPONSE_BYTES = PROOF_BYTES;

    private static final List<SecretKeySpec> DEFAULT_SECRETS = List.of(new SecretKeySpec(MAGIC, "HmacSHA256"));
    private static final SecureRandom RANDOM = new SecureRandom();

    private static final byte SENDER = 1;
    private static final byte RECEIVER = 2;
    private static final byte RECORDS = 3;

    private final Supplier<List<SecretKeySpec>> secrets;
    private final int streamId;
    private final byte[] receiverNonce = new byte[NONCE_BYTES];
    private final byte[] senderNonce = new byte[NONCE_BYTES];

    /**
     * @param secrets the cluster's current secrets, or an empty list
     * @param streamId id of the receiving process
     */
    Handshake(Supplier<List<SecretKeySpec>> secrets, int streamId) {
        this.secrets = secrets;
        this.streamId = streamId;
    }

    ByteBuffer greeting() {
        RANDOM.nextBytes(receiverNonce);
        return ByteBuffer.allocate(GREETING_BYTES).put(MAGIC).put(receiverNonce).flip();
    }

    ByteBuffer request(ByteBuffer greeting) throws IOException {
        if (!greeting.slice(0, MAGIC.length).equals(ByteBuffer.wrap(MAGIC))) {
            throw new IOException("another program listens on that port");
        }
        greeting.get(MAGIC.length, receiverNonce);
        RANDOM.nextBytes(senderNonce);
        return ByteBuffer.allocate(REQUEST_BYTES)
                .put(senderNonce)
                .put(proof(SENDER))
                .flip();
    }

    boolean verifyRequest(ByteBuffer request) {
        request.get(0, senderNonce);
        return isValidProof(SENDER, request, NONCE_BYTES);
    }

    ByteBuffer response(boolean accepted) {
        return ByteBuffer.wrap(accepted ? proof(RECEIVER) : new byte[RESPONSE_BYTES]);
    }

    void verifyResponse(ByteBuffer response) throws IOException {
        if (!isValidProof(RECEIVER, response, 0)) {
            throw new IOException("the process at that port has another data key, or is another worker");
        }
    }

    /**
     * Returns the cipher for this connection's records, or null if the cluster has no secret. Call after the handshake.
     */
    RecordCipher createCipher() {
        return secrets.get().isEmpty()
                ? null
                : new RecordCipher(secrets, (secret, epoch) -> new SecretKeySpec(mac(secret, RECORDS, epoch), "AES"));
    }

    private List<SecretKeySpec> currentSecrets() {
        List<SecretKeySpec> configured = secrets.get();
        return configured.isEmpty() ? DEFAULT_SECRETS : configured;
    }

    private byte[] proof(byte role) {
        return mac(currentSecrets().get(0), role, 0);
    }

    private boolean isValidProof(byte role, ByteBuffer message, int offset) {
        byte[] receivedProof = new byte[PROOF_BYTES];
        message.get(offset, receivedProof);
        return currentSecrets().stream().anyMatch(secret -> MessageDigest.isEqual(receivedProof, mac(secret, role, 0)));
    }

    /** The input is longer than the salts from which UDP frames derive their keys, so the two never share a key. */
    private byte[] mac(SecretKeySpec secret, byte purpose, long epoch) {
        try {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(secret);
            mac.update(MAGIC);
            mac.update(purpose);
            mac.update(receiverNonce);
            mac.update(senderNonce);
            return mac.doFinal(ByteBuffer.allocate(Integer.BYTES + Long.BYTES)
                    .putInt(streamId)
                    .putLong(epoch)
                    .array());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java runtime has no HMAC-SHA256", e);
        }
    }
}
