package org.steelworks.core.tcp;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.Provider;
import java.util.List;
import java.util.function.Supplier;
import javax.crypto.BadPaddingException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.conscrypt.Conscrypt;
import org.slf4j.LoggerFactory;

/**
 * Encrypts or decrypts the records of one connection with AES-256-GCM. The header and the body each have a tag. The
 * nonce consists of the record number and a header-or-body flag. It is not sent, so a replayed, dropped or reordered
 * record fails authentication.
 *
 * <p>The key changes every {@link #RECORDS_PER_KEY} records, and when the cluster's secrets change. Record numbers
 * continue across keys. Not thread-safe.
 */
final class RecordSeal {
    static final int TAG = 16;

    /** At most 64 GiB for each key. */
    static final long RECORDS_PER_KEY = 1L << 18;

    private static final String CIPHER = "AES/GCM/NoPadding";
    private static final int HEADER = 0;
    private static final int BODY = 1;

    /** Loads BoringSSL when the first connection needs it. */
    private static final class Library {
        /** Null if it cannot be loaded. */
        static final Provider PROVIDER = load();

        private static Provider load() {
            try {
                return Conscrypt.newProvider();
            } catch (UnsatisfiedLinkError e) {
                LoggerFactory.getLogger(RecordSeal.class)
                        .warn(
                                "gradients are encrypted with the JDK's much slower cipher, because Conscrypt cannot be"
                                        + " loaded from {}: {}. Make that folder writable and executable",
                                System.getProperty("java.io.tmpdir"),
                                e.getMessage());
                return null;
            }
        }
    }

    /** Derives the connection's key. */
    interface Keys {
        SecretKeySpec of(SecretKeySpec secret, long epoch);
    }

    private final Supplier<List<SecretKeySpec>> source;
    private final Keys keys;
    private final Cipher cipher = cipher();
    private List<SecretKeySpec> secrets = List.of();
    private long epoch = -1;
    private SecretKeySpec key;
    private long record;

    RecordSeal(Supplier<List<SecretKeySpec>> source, Keys keys) {
        this.source = source;
        this.keys = keys;
    }

    private static Cipher cipher() {
        try {
            return Library.PROVIDER == null ? Cipher.getInstance(CIPHER) : Cipher.getInstance(CIPHER, Library.PROVIDER);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java runtime has no AES-GCM", e);
        }
    }

    /** Bytes of an encrypted body. */
    static int sealedLength(int length) {
        return length == 0 ? 0 : length + TAG;
    }

    @SuppressWarnings("ReferenceEquality") // a list is replaced only when its content changes
    private void begin(long number) {
        record = number;
        List<SecretKeySpec> currentSecrets = source.get();
        if (currentSecrets != secrets || number / RECORDS_PER_KEY != epoch) {
            secrets = currentSecrets;
            epoch = number / RECORDS_PER_KEY;
            key = keys.of(secrets.get(0), epoch);
        }
    }

    /** Encrypts the first {@code length} bytes of the current record's header in place. */
    void sealHeader(byte[] header, int length) {
        crypt(Cipher.ENCRYPT_MODE, HEADER, () -> cipher.doFinal(header, 0, length, header));
    }

    /** Starts a record, and returns its decrypted header. During a rotation, the sender may use any of the secrets. */
    byte[] openHeader(long number, byte[] header) throws IOException {
        begin(number);
        byte[] plain = new byte[header.length];
        Operation open = () -> cipher.doFinal(header, 0, header.length, plain);
        for (int next = 0; !crypt(Cipher.DECRYPT_MODE, HEADER, open); next++) {
            if (next == secrets.size()) {
                throw new IOException("a record is damaged, out of order or encrypted with another data key");
            }
            key = keys.of(secrets.get(next), epoch);
        }
        return plain;
    }

    /** Starts a record, and appends its encrypted body to {@code out}. */
    void sealBody(long number, ByteBuffer body, ByteBuffer out) {
        begin(number);
        if (body.hasRemaining()) {
            crypt(Cipher.ENCRYPT_MODE, BODY, () -> cipher.doFinal(body, out));
        }
    }

    /** Appends the current record's decrypted body to {@code out}. After a failure, that part of {@code out} is undefined. */
    void openBody(ByteBuffer sealed, ByteBuffer out) throws IOException {
        if (sealed.hasRemaining() && !crypt(Cipher.DECRYPT_MODE, BODY, () -> cipher.doFinal(sealed, out))) {
            throw new IOException("a record is damaged");
        }
    }

    private interface Operation {
        void run() throws GeneralSecurityException;
    }

    /** Returns false if the tag is wrong. */
    private boolean crypt(int mode, int part, Operation operation) {
        byte[] nonce = ByteBuffer.allocate(Long.BYTES + Integer.BYTES)
                .putLong(record)
                .putInt(part)
                .array();
        try {
            cipher.init(mode, key, new GCMParameterSpec(Byte.SIZE * TAG, nonce));
            operation.run();
            return true;
        } catch (BadPaddingException wrongTag) {
            return false;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("AES-GCM failed on a record", e);
        }
    }
}
