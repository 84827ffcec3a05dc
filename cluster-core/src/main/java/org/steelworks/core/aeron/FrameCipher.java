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
    private static final int TAG_BYTES = 16;
    private static final int SALT_BYTES = 16;
    private static final int NONCE_BYTES = 12;
    /** The bytes that encryption adds to a frame. */
    static final int OVERHEAD_BYTES = TAG_BYTES + SALT_BYTES + Long.BYTES;

    /** Warm-up frames are small, because JIT compilation depends on the number of calls. */
    private static final int WARM_UP_FRAME_BYTES = 88;

    private static final int WARM_UP_FRAMES = 8000;
    private static final long MAX_WARM_UP_NS = 5_000_000_000L;

    static final long FRAMES_PER_KEY = 1L << 27;
    /** The maximum number of cached sender keys. */
    private static final int MAX_CACHED_KEYS = 4096;

    private final DataKeys secretSource;
    private final long framesPerKey;
    private final SecureRandom random = new SecureRandom();
    private final byte[] salt = new byte[SALT_BYTES];
    private final Cipher cipher;
    private final Map<ByteBuffer, SecretKeySpec> keysBySalt = new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<ByteBuffer, SecretKeySpec> eldest) {
            return size() > MAX_CACHED_KEYS;
        }
    };
    private final byte[] nonce = new byte[NONCE_BYTES];
    private byte[] in = new byte[1 << 12];
    private byte[] out = new byte[1 << 12];
    private List<SecretKeySpec> secrets = List.of();
    /** Null if the next frame needs a new salt. */
    private SecretKeySpec sendKey;

    private long frameCounter;

    FrameCipher(DataKeys secretSource, long framesPerKey) {
        this.secretSource = secretSource;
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
        FrameCipher frameCipher = new FrameCipher(DataKeys.watch(file), FRAMES_PER_KEY);
        frameCipher.warmUp();
        return frameCipher;
    }

    /** Returns the cluster's current secrets. Thread-safe. */
    List<SecretKeySpec> secrets() {
        return secretSource.current();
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
        UnsafeBuffer frame = new UnsafeBuffer(ByteBuffer.allocateDirect(WARM_UP_FRAME_BYTES + OVERHEAD_BYTES));
        long startNs = System.nanoTime();
        for (int i = 0; i < WARM_UP_FRAMES && System.nanoTime() - startNs < MAX_WARM_UP_NS; i++) {
            seal(frame, 0, WARM_UP_FRAME_BYTES);
            open(frame, 0, WARM_UP_FRAME_BYTES + OVERHEAD_BYTES);
        }
    }

    /** Clears the derived keys if the secrets have been rotated. */
    @SuppressWarnings("ReferenceEquality") // a list is replaced only when its content changes
    private void refreshSecrets() {
        List<SecretKeySpec> latest = secretSource.current();
        if (latest != secrets) {
            secrets = latest;
            keysBySalt.clear();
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
        ensureCapacity(length + OVERHEAD_BYTES);
        buffer.getBytes(offset, in, 0, length);
        refreshSecrets();
        try {
            if (sendKey == null || frameCounter == framesPerKey) {
                random.nextBytes(salt);
                sendKey = key(secrets.get(0), salt);
                frameCounter = 0;
            }
            frameCounter++;
            cipher.init(Cipher.ENCRYPT_MODE, sendKey, nonce(frameCounter));
            int ciphertextLength = cipher.doFinal(in, 0, length, out, 0);
            buffer.putBytes(offset, out, 0, ciphertextLength);
            buffer.putBytes(offset + ciphertextLength, salt);
            buffer.putLong(offset + ciphertextLength + SALT_BYTES, frameCounter);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("a frame cannot be encrypted", e);
        }
    }

    /** Decrypts a frame. Returns null if it fails authentication. The result is valid until the next call. */
    UnsafeBuffer open(DirectBuffer buffer, int offset, int length) {
        int ciphertextLength = length - SALT_BYTES - Long.BYTES;
        if (ciphertextLength < TAG_BYTES) {
            return null;
        }
        ensureCapacity(length);
        buffer.getBytes(offset, in, 0, length);
        long frameNumber = buffer.getLong(offset + ciphertextLength + SALT_BYTES);
        refreshSecrets();
        ByteBuffer senderSalt =
                ByteBuffer.wrap(Arrays.copyOfRange(in, ciphertextLength, ciphertextLength + SALT_BYTES));
        try {
            SecretKeySpec cachedKey = keysBySalt.get(senderSalt);
            if (cachedKey != null) {
                return decrypt(cachedKey, frameNumber, ciphertextLength);
            }
            for (SecretKeySpec secret : secrets) {
                SecretKeySpec key = key(secret, senderSalt.array());
                UnsafeBuffer frame = decrypt(key, frameNumber, ciphertextLength);
                if (frame != null) {
                    keysBySalt.put(senderSalt, key);
                    return frame;
                }
            }
            return null;
        } catch (GeneralSecurityException e) {
            return null;
        }
    }

    private UnsafeBuffer decrypt(SecretKeySpec key, long frameNumber, int ciphertextLength)
            throws GeneralSecurityException {
        cipher.init(Cipher.DECRYPT_MODE, key, nonce(frameNumber));
        try {
            return new UnsafeBuffer(out, 0, cipher.doFinal(in, 0, ciphertextLength, out, 0));
        } catch (AEADBadTagException e) {
            return null;
        }
    }

    private GCMParameterSpec nonce(long frameNumber) {
        ByteBuffer.wrap(nonce).putLong(NONCE_BYTES - Long.BYTES, frameNumber);
        return new GCMParameterSpec(8 * TAG_BYTES, nonce);
    }

    private void ensureCapacity(int length) {
        if (in.length < length) {
            in = new byte[length];
            out = new byte[length];
        }
    }
}
