package org.steelworks.checkpoint.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.steelworks.checkpoint.testkit.CrashingStore;
import org.steelworks.checkpoint.testkit.SampleState;
import org.steelworks.core.digest.CanonicalJson;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.ledger.DataLedger;
import org.steelworks.core.ledger.Segment;
import org.steelworks.core.ledger.ShardEntry;

class ManifestCodecTest {
    private final Manifest manifest = manifest();

    private static Manifest manifest() {
        try {
            List<BucketEntry> entries = SampleState.write(new CrashingStore(1), 20, SampleState.TINY, List.of("a/w0"))
                    .get(0)
                    .entries();
            return Manifest.of(SampleState.metadata(20, SampleState.TINY), entries);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void shouldRoundTrip() {
        Manifest parsed = ManifestCodec.parse(ManifestCodec.write(manifest), "manifest.json");

        assertThat(parsed).isEqualTo(manifest);
        assertThat(parsed.facts().model()).isEqualTo(SampleState.TINY);
        assertThat(parsed.facts().dataState()).isEqualTo("{\"ledger\":{\"segments\":[\"中\"]},\"next_sample\":160}");
        assertThat(CanonicalJson.write(CanonicalJson.read(parsed.facts().dataState(), "test")))
                .isEqualTo(parsed.facts().dataState());
    }

    @Test
    void shouldAcceptTheDataLedgersCanonicalJson() {
        CheckpointMetadata original = manifest.facts();
        ShardEntry shard = new ShardEntry("0123456789abcdef".repeat(4), 1000);
        String ledger = DataLedger.empty(List.of(1L))
                .with(0, new Segment(0, 0, -5, List.of(shard)))
                .toCanonicalJson();

        CheckpointMetadata metadata = new CheckpointMetadata(
                original.recipeDigest(), original.fingerprint(), 5, 5, ledger, 40, original.model(), null);

        assertThat(metadata.dataLedger()).isEqualTo(ledger);
    }

    @Test
    void shouldRejectBitFlipsAndTruncation() {
        byte[] bytes = ManifestCodec.write(manifest);
        Random random = new Random(5);
        for (int i = 0; i < 2000; i++) {
            byte[] flipped = bytes.clone();
            flipped[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
            assertThatThrownBy(() -> ManifestCodec.parse(flipped, "m")).isInstanceOf(FormatException.class);
        }
        for (int length = 0; length < bytes.length; length += 7) {
            byte[] truncated = Arrays.copyOf(bytes, length);
            assertThatThrownBy(() -> ManifestCodec.parse(truncated, "m")).isInstanceOf(FormatException.class);
        }
    }

    @Test
    void shouldRejectAChecksumWithMultiByteCharacters() {
        byte[] bytes = ManifestCodec.write(manifest);
        byte[] multiByteText = "€".repeat(10).getBytes(StandardCharsets.UTF_8);
        System.arraycopy(
                multiByteText, 0, bytes, bytes.length - "\"}\n".length() - multiByteText.length, multiByteText.length);

        assertThatThrownBy(() -> ManifestCodec.parse(bytes, "m"))
                .isInstanceOf(FormatException.class)
                .hasMessageContaining("m: checksum is ");
    }

    @Test
    void shouldRejectAnUnsupportedFormatVersion() {
        byte[] newer = withValidChecksum(new String(ManifestCodec.write(manifest), StandardCharsets.UTF_8)
                .replace("{\"format\":1,", "{\"format\":2,"));

        assertThatThrownBy(() -> ManifestCodec.parse(newer, "m")).hasMessageContaining("format 2");
    }

    @Test
    void shouldNameAMissingKey() {
        byte[] missingKey = withValidChecksum(new String(ManifestCodec.write(manifest), StandardCharsets.UTF_8)
                .replace("\"applied_steps\"", "\"applied\""));

        assertThatThrownBy(() -> ManifestCodec.parse(missingKey, "m")).hasMessageContaining("applied_steps");
    }

    @Test
    void shouldRejectMisorderedOrIncompleteBucketAndParameterTables() {
        List<BucketEntry> swapped = new ArrayList<>(manifest.buckets());
        Collections.swap(swapped, 0, 1);
        assertThatThrownBy(() -> new Manifest(manifest.facts(), swapped, manifest.parameters()))
                .hasMessageContaining("position 0");
        assertThatThrownBy(
                        () -> new Manifest(manifest.facts(), manifest.buckets().subList(0, 2), manifest.parameters()))
                .hasMessageContaining("parameters of");
        List<Manifest.ParameterEntry> withGap = new ArrayList<>(manifest.parameters());
        withGap.remove(2);
        assertThatThrownBy(() -> new Manifest(manifest.facts(), manifest.buckets(), withGap))
                .hasMessageContaining("expected element");
    }

    @Test
    void shouldRejectInvalidMetadata() {
        CheckpointMetadata original = manifest.facts();
        assertThatThrownBy(() -> new CheckpointMetadata(
                        original.recipeDigest(),
                        original.fingerprint(),
                        5,
                        6,
                        original.dataLedger(),
                        0,
                        original.model(),
                        null))
                .hasMessageContaining("applied_steps");
        assertThatThrownBy(() -> new CheckpointMetadata(
                        original.recipeDigest(),
                        original.fingerprint(),
                        5,
                        5,
                        "{\"b\":1, \"a\":2}",
                        0,
                        original.model(),
                        null))
                .hasMessageContaining("canonical");
    }

    /** Recomputes the checksum of an edited manifest. */
    private static byte[] withValidChecksum(String text) {
        String body = text.substring(0, text.lastIndexOf(",\n\"checksum\""));
        String checksum = Digest128.of(ByteBuffer.wrap(body.getBytes(StandardCharsets.UTF_8)))
                .hex();
        return (body + ",\n\"checksum\":\"" + checksum + "\"}\n").getBytes(StandardCharsets.UTF_8);
    }
}
