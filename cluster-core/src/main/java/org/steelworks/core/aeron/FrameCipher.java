package org.steelworks.core.aeron;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Encrypts and authenticates frames between machines with AES-256-GCM. Each sender derives its key from the cluster
 * secret and a random salt, which every frame carries. The nonce is a frame counter, so it never repeats. The salt
 * changes every 2^27 frames (about 190 GB at the default frame size), which keeps each key within GCM's usage limit.
 * Replayed frames are harmless, because items with equal keys have equal bytes.
 *
 * <pre>frame, encrypted | 16 bytes tag | 16 bytes salt | 8 bytes number of the frame</pre>
 *
 * Not thread-safe.
 */
final class FrameCipher {
    private static final int TAG = 16;
    private static final int SALT = 16;
    private static final int NONCE = 12;
    /** The bytes that encryption adds to a frame. */
    static final int OVERHEAD_BYTES = TAG + SALT + Long.BYTES;

    /** Warm-up frames are small, because JIT compilation depends on the number of calls. */
    private static final int WARM_BYTES = 88;

    private static final int WARM_FRAMES = 8000;
    private static final long MAX_WARM_UP_NS = 5_000_000_000L;

    static final long FRAMES_PER_KEY = 1L << 27;
    /** The maximum number of cached sender keys. */
    private static final int MAX_CACHED_KEYS = 4096;

    private final DataKeys source;
    private final long framesPerKey;
    private final SecureRandom random = new SecureRandom();
    private final byte[] salt = new byte[SALT];
    private final Cipher cipher;
    private final Map<ByteBuffer, SecretKeySpec> keys = new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<ByteBuffer, SecretKeySpec> eldest) {
            return size() > MAX_CACHED_KEYS;
        }
    };
    private final byte[] nonce = new byte[NONCE];
    private byte[] in = new byte[1 << 12];
    private byte[] out = new byte[1 << 12];
    private List<SecretKeySpec> secrets = List.of();
    /** Null if the next frame needs a new salt. */
    private SecretKeySpec sendKey;

    private long count;

    FrameCipher(DataKeys source, long framesPerKey) {
        this.source = source;
        this.framesPerKey = framesPerKey;
        try {
            this.cipher = Cipher.getInstance("AES/GCM/NoPadding");
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java runtime has no AES-GCM", e);
        }
    }

    /** Creates and warms up a cipher for the secrets in a file. Returns null if {@code file} is null. */
    static FrameCipher of(Path file) {
        if (file == null) {
            return null;
        }
        FrameCipher seal = new FrameCipher(DataKeys.watch(file), FRAMES_PER_KEY);
        seal.warmUp();
        return seal;
    }

    /** Returns the cluster's current secrets. Thread-safe. */
    List<SecretKeySpec> secrets() {
        return source.current();
    }

    /**
     * Triggers JIT compilation of the cipher. Uncompiled, it is 100 times slower, which would stall peers during a
     * training step.
     */
    private void warmUp() {
        if (System.getProperty("java.vm.info", "").contains("emulated-client")) {
            // Without C2, warm-up does not help.
            return;
        }
        UnsafeBuffer frame = new UnsafeBuffer(ByteBuffer.allocateDirect(WARM_BYTES + OVERHEAD_BYTES));
        long startNs = System.nanoTime();
        for (int i = 0; i < WARM_FRAMES && System.nanoTime() - startNs < MAX_WARM_UP_NS; i++) {
            seal(frame, 0, WARM_BYTES);
            open(frame, 0, WARM_BYTES + OVERHEAD_BYTES);
        }
    }

    /** Clears the derived keys if the secrets have been rotated. */
    @SuppressWarnings("ReferenceEquality") // a list is replaced only when its content changes
    private void followRotation() {
        List<SecretKeySpec> latest = source.current();
        if (latest != secrets) {
            secrets = latest;
            keys.clear();
            sendKey = null;
        }
    }

    private static SecretKeySpec key(SecretKeySpec secret, byte[] keySalt) throws GeneralSecurityException {
        Mac mac = Mac.getInstance("HmacSHA256");
        mac.init(secret);
        return new SecretKeySpec(mac.doFinal(keySalt), "AES");
    }

    /** Encrypts a frame in place. The buffer must have {@link #OVERHEAD_BYTES} spare bytes after the frame. */
    void seal(MutableDirectBuffer buffer, int offset, int length) {
        reserve(length + OVERHEAD_BYTES);
        buffer.getBytes(offset, in, 0, length);
        followRotation();
        try {
            if (sendKey == null || count == framesPerKey) {
                random.nextBytes(salt);
                sendKey = key(secrets.get(0), salt);
                count = 0;
            }
            count++;
            cipher.init(Cipher.ENCRYPT_MODE, sendKey, nonce(count));
            int sealedLength = cipher.doFinal(in, 0, length, out, 0);
            buffer.putBytes(offset, out, 0, sealedLength);
            buffer.putBytes(offset + sealedLength, salt);
            buffer.putLong(offset + sealedLength + SALT, count);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("a frame cannot be encrypted", e);
        }
    }

    /** Decrypts a frame. Returns null if it fails authentication. The result is valid until the next call. */
    UnsafeBuffer open(DirectBuffer buffer, int offset, int length) {
        int sealedLength = length - SALT - Long.BYTES;
        if (sealedLength < TAG) {
            return null;
        }
        reserve(length);
        buffer.getBytes(offset, in, 0, length);
        long number = buffer.getLong(offset + sealedLength + SALT);
        followRotation();
        ByteBuffer sender = ByteBuffer.wrap(Arrays.copyOfRange(in, sealedLength, sealedLength + SALT));
        try {
            SecretKeySpec cachedKey = keys.get(sender);
            if (cachedKey != null) {
                return decrypt(cachedKey, number, sealedLength);
            }
            for (SecretKeySpec secret : secrets) {
                SecretKeySpec key = key(secret, sender.array());
                UnsafeBuffer frame = decrypt(key, number, sealedLength);
                if (frame != null) {
                    keys.put(sender, key);
                    return frame;
                }
            }
            return null;
        } catch (GeneralSecurityException e) {
            return null;
        }
    }

    private UnsafeBuffer decrypt(SecretKeySpec key, long number, int sealedLength) throws GeneralSecurityException {
        cipher.init(Cipher.DECRYPT_MODE, key, nonce(number));
        try {
            return new UnsafeBuffer(out, 0, cipher.doFinal(in, 0, sealedLength, out, 0));
        } catch (AEADBadTagException e) {
            return null;
        }
    }

    private GCMParameterSpec nonce(long number) {
        ByteBuffer.wrap(nonce).putLong(NONCE - Long.BYTES, number);
        return new GCMParameterSpec(8 * TAG, nonce);
    }

    private void reserve(int length) {
        if (in.length < length) {
            in = new byte[length];
            out = new byte[length];
        }
    }
}
