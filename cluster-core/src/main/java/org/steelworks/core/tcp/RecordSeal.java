package org.steelworks.core.tcp;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.function.Supplier;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Encrypts or decrypts the records of one connection with AES-256-GCM. The header and each piece of the body have their own tag. The
 * nonce is the record's number and the piece's number. Neither is sent, so a repeated, dropped or moved piece fails its tag.
 *
 * <p>The key changes every {@link #RECORDS_PER_KEY} records, and when the cluster's secrets change. The record numbers continue
 * across keys. One thread.
 */
final class RecordSeal {
    static final int TAG = 16;

    /** JDK 17 uses the CPU's AES instructions only for arrays, and takes a separate, rarely compiled path above 64 KiB. */
    static final int PIECE = 32 << 10;

    /** At most 64 GiB for each key. */
    static final long RECORDS_PER_KEY = 1L << 18;

    /** A piece takes about 15 µs with the CPU's AES instructions, and 1 ms without them. */
    private static final long SLOW_PIECE_NS = 250_000;

    private static final int WARM_UP_CALLS = 256;
    private static final int WARM_UP_BYTES = 64;
    private static final SecretKeySpec WARM_UP_KEY = new SecretKeySpec(new byte[32], "AES");
    private static final boolean HAS_C2 =
            !System.getProperty("java.vm.info", "").contains("emulated-client");

    private static final ThreadLocal<byte[]> SCRATCH = ThreadLocal.withInitial(() -> new byte[PIECE + TAG]);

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
            return Cipher.getInstance("AES/GCM/NoPadding");
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java runtime has no AES-GCM", e);
        }
    }

    /** Bytes of an encrypted body. */
    static int sealedLength(int length) {
        return length + (length + PIECE - 1) / PIECE * TAG;
    }

    @SuppressWarnings("ReferenceEquality") // a list is replaced only when its content changes
    private void begin(long number) {
        record = number;
        List<SecretKeySpec> now = source.get();
        if (now != secrets || number / RECORDS_PER_KEY != epoch) {
            secrets = now;
            epoch = number / RECORDS_PER_KEY;
            key = keys.of(secrets.get(0), epoch);
        }
    }

    /** Encrypts the first {@code length} bytes of the current record's header in place. */
    void sealHeader(byte[] header, int length) {
        crypt(Cipher.ENCRYPT_MODE, 0, header, length, header);
    }

    /** Starts a record, and returns its decrypted header. During a rotation, the sender may use any of the secrets. */
    byte[] openHeader(long number, byte[] header) throws IOException {
        begin(number);
        byte[] plain = new byte[header.length];
        for (int next = 0; !crypt(Cipher.DECRYPT_MODE, 0, header, header.length, plain); next++) {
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
        byte[] scratch = SCRATCH.get();
        for (int piece = 1; body.hasRemaining(); piece++) {
            int length = Math.min(PIECE, body.remaining());
            body.get(scratch, 0, length);
            crypt(Cipher.ENCRYPT_MODE, piece, scratch, length, scratch);
            out.put(scratch, 0, length + TAG);
        }
    }

    /** Appends the current record's decrypted body to {@code out}. Only authenticated pieces are written. */
    void openBody(ByteBuffer sealed, ByteBuffer out) throws IOException {
        byte[] scratch = SCRATCH.get();
        for (int piece = 1; sealed.hasRemaining(); piece++) {
            int length = Math.min(PIECE + TAG, sealed.remaining());
            sealed.get(scratch, 0, length);
            if (!crypt(Cipher.DECRYPT_MODE, piece, scratch, length, scratch)) {
                throw new IOException("a record is damaged");
            }
            out.put(scratch, 0, length - TAG);
        }
    }

    /** Returns false if the tag is wrong. */
    private boolean crypt(int mode, int piece, byte[] in, int length, byte[] out) {
        try {
            long beganNs = System.nanoTime();
            cipher.init(mode, key, nonce(record, piece));
            cipher.doFinal(in, 0, length, out, 0);
            if (piece == 1 && HAS_C2 && System.nanoTime() - beganNs > SLOW_PIECE_NS) {
                warmUp();
            }
            return true;
        } catch (AEADBadTagException e) {
            return false;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("AES-GCM failed on a record", e);
        }
    }

    private static GCMParameterSpec nonce(long record, int piece) {
        return new GCMParameterSpec(
                Byte.SIZE * TAG,
                ByteBuffer.allocate(Long.BYTES + Integer.BYTES)
                        .putLong(record)
                        .putInt(piece)
                        .array());
    }

    /**
     * Only code from the C2 compiler uses the AES instructions, and C2 waits for thousands of calls, also after a deoptimization.
     * Short messages reach that count in milliseconds, where real pieces would take seconds.
     */
    private static void warmUp() throws GeneralSecurityException {
        Cipher idle = cipher();
        byte[] message = new byte[WARM_UP_BYTES + TAG];
        for (int call = 0; call < WARM_UP_CALLS; call++) {
            idle.init(Cipher.ENCRYPT_MODE, WARM_UP_KEY, nonce(0, call));
            idle.doFinal(message, 0, WARM_UP_BYTES, message, 0);
            idle.init(Cipher.DECRYPT_MODE, WARM_UP_KEY, nonce(0, call));
            idle.doFinal(message, 0, message.length, message, 0);
        }
    }
}
