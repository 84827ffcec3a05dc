package org.steelworks.core.aeron;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Random;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FrameCipherTest {
    private static final int OFFSET = 3;

    @TempDir
    Path dir;

    private FrameCipher cipher(String secret) throws IOException {
        return FrameCipher.of(Files.writeString(Files.createTempFile(dir, "key", ""), secret));
    }

    private static byte[] encrypt(FrameCipher cipher, byte[] frame) {
        UnsafeBuffer buffer = new UnsafeBuffer(new byte[OFFSET + frame.length + FrameCipher.OVERHEAD_BYTES]);
        buffer.putBytes(OFFSET, frame);
        cipher.seal(buffer, OFFSET, frame.length);
        byte[] out = new byte[frame.length + FrameCipher.OVERHEAD_BYTES];
        buffer.getBytes(OFFSET, out);
        return out;
    }

    private static byte[] decrypt(FrameCipher cipher, byte[] bytes) {
        UnsafeBuffer frame = cipher.open(new UnsafeBuffer(bytes), 0, bytes.length);
        if (frame == null) {
            return null;
        }
        byte[] out = new byte[frame.capacity()];
        frame.getBytes(0, out);
        return out;
    }

    @Test
    void shouldDecryptOnlyUnmodifiedFramesWithTheSameSecret() throws IOException {
        FrameCipher sender = cipher("a".repeat(32));
        FrameCipher receiver = cipher("a".repeat(32));
        FrameCipher outsider = cipher("b".repeat(32));
        Random random = new Random(5);
        for (int length : new int[] {0, 1, 80, 1408, 8192}) {
            byte[] frame = new byte[length];
            random.nextBytes(frame);
            byte[] first = encrypt(sender, frame);
            byte[] second = encrypt(sender, frame);

            assertThat(decrypt(receiver, first)).isEqualTo(frame);
            assertThat(decrypt(receiver, second)).isEqualTo(frame);
            assertThat(first).as("equal plaintexts have different ciphertexts").isNotEqualTo(second);
            assertThat(decrypt(outsider, first)).isNull();
            for (int i = 0; i < first.length; i += 1 + first.length / 50) {
                byte[] changed = first.clone();
                changed[i] ^= 1;
                assertThat(decrypt(receiver, changed)).as("byte " + i).isNull();
            }
            assertThat(decrypt(receiver, java.util.Arrays.copyOf(first, first.length - 1)))
                    .isNull();
        }
        assertThat(decrypt(receiver, new byte[10])).isNull();
    }

    @Test
    void shouldChangeTheSaltAtTheFrameLimit() throws IOException {
        Path key = Files.writeString(dir.resolve("key"), "a".repeat(32));
        FrameCipher sender = new FrameCipher(DataKeys.watch(key), 3);
        FrameCipher receiver = FrameCipher.of(key);
        byte[] frame = {1, 2, 3};
        Map<String, Integer> framesBySalt = new LinkedHashMap<>();

        for (int i = 0; i < 7; i++) {
            byte[] bytes = encrypt(sender, frame);
            assertThat(decrypt(receiver, bytes)).isEqualTo(frame);
            framesBySalt.merge(HexFormat.of().formatHex(bytes, bytes.length - 24, bytes.length - 8), 1, Integer::sum);
        }

        assertThat(framesBySalt.values()).containsExactly(3, 3, 1);
    }

    @Test
    void shouldFollowARotationOfItsKeyFile() throws IOException {
        String oldSecret = "a".repeat(32);
        String newSecret = "b".repeat(32);
        Path key = Files.writeString(dir.resolve("key"), oldSecret);
        FrameCipher receiver = FrameCipher.of(key);
        FrameCipher old = cipher(oldSecret);
        FrameCipher rotated = cipher(newSecret);
        byte[] frame = {1, 2, 3};

        Files.writeString(key, oldSecret + "\n" + newSecret);
        await().until(() -> decrypt(receiver, encrypt(rotated, frame)) != null);
        assertThat(decrypt(receiver, encrypt(old, frame))).isEqualTo(frame);
        assertThat(decrypt(old, encrypt(receiver, frame))).isEqualTo(frame);

        Files.writeString(key, newSecret);
        await().until(() -> decrypt(receiver, encrypt(old, frame)) == null);
        assertThat(decrypt(old, encrypt(receiver, frame))).isNull();
        assertThat(decrypt(rotated, encrypt(receiver, frame))).isEqualTo(frame);
    }

    @Test
    void shouldRefuseAShortSecret() {
        assertThatThrownBy(() -> cipher("short")).hasMessageContaining("it needs 32: steel cert makes one");
    }
}
