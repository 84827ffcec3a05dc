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
final class RecordCipher {
    static final int TAG_BYTES = 16;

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
                LoggerFactory.getLogger(RecordCipher.class)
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
    interface KeyDeriver {
        SecretKeySpec derive(SecretKeySpec secret, long epoch);
    }

    private final Supplier<List<SecretKeySpec>> secretSupplier;
    private final KeyDeriver keyDeriver;
    private final Cipher cipher = cipher();
    private List<SecretKeySpec> secrets = List.of();
    private long epoch = -1;
    private SecretKeySpec key;
    private long recordNumber;

    RecordCipher(Supplier<List<SecretKeySpec>> secretSupplier, KeyDeriver keyDeriver) {
        this.secretSupplier = secretSupplier;
        this.keyDeriver = keyDeriver;
    }

    private static Cipher cipher() {
        try {
            return Library.PROVIDER == null ? Cipher.getInstance(CIPHER) : Cipher.getInstance(CIPHER, Library.PROVIDER);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java runtime has no AES-GCM", e);
        }
    }

    /** Bytes of an encrypted body. */
    static int encryptedLength(int length) {
        return length == 0 ? 0 : length + TAG_BYTES;
    }

    @SuppressWarnings("ReferenceEquality") // a list is replaced only when its content changes
    private void beginRecord(long number) {
        recordNumber = number;
        List<SecretKeySpec> currentSecrets = secretSupplier.get();
        if (currentSecrets != secrets || number / RECORDS_PER_KEY != epoch) {
            secrets = currentSecrets;
            epoch = number / RECORDS_PER_KEY;
            key = keyDeriver.derive(secrets.get(0), epoch);
        }
    }

    /** Encrypts the first {@code length} bytes of the current record's header in place. */
    void encryptHeader(byte[] header, int length) {
        crypt(Cipher.ENCRYPT_MODE, HEADER, () -> cipher.doFinal(header, 0, length, header));
    }

    /** Starts a record, and returns its decrypted header. During a rotation, the sender may use any of the secrets. */
    byte[] decryptHeader(long number, byte[] header) throws IOException {
        beginRecord(number);
        byte[] plain = new byte[header.length];
        Operation decrypt = () -> cipher.doFinal(header, 0, header.length, plain);
        for (int next = 0; !crypt(Cipher.DECRYPT_MODE, HEADER, decrypt); next++) {
            if (next == secrets.size()) {
                throw new IOException("a record is damaged, out of order or encrypted with another data key");
            }
            key = keyDeriver.derive(secrets.get(next), epoch);
        }
        return plain;
    }

    /** Starts a record, and appends its encrypted body to {@code out}. */
    void encryptBody(long number, ByteBuffer body, ByteBuffer out) {
        beginRecord(number);
        if (body.hasRemaining()) {
            crypt(Cipher.ENCRYPT_MODE, BODY, () -> cipher.doFinal(body, out));
        }
    }

    /** Appends the current record's decrypted body to {@code out}. After a failure, that part of {@code out} is undefined. */
    void decryptBody(ByteBuffer ciphertext, ByteBuffer out) throws IOException {
        if (ciphertext.hasRemaining() && !crypt(Cipher.DECRYPT_MODE, BODY, () -> cipher.doFinal(ciphertext, out))) {
            throw new IOException("a record is damaged");
        }
    }

    private interface Operation {
        void run() throws GeneralSecurityException;
    }

    /** Returns false if the tag is wrong. */
    private boolean crypt(int mode, int part, Operation operation) {
        byte[] nonce = ByteBuffer.allocate(Long.BYTES + Integer.BYTES)
                .putLong(recordNumber)
                .putInt(part)
                .array();
        try {
            cipher.init(mode, key, new GCMParameterSpec(Byte.SIZE * TAG_BYTES, nonce));
            operation.run();
            return true;
        } catch (BadPaddingException wrongTag) {
            return false;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("AES-GCM failed on a record", e);
        }
    }
}
