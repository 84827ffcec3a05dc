package org.steelworks.checkpoint.format;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.digest.CanonicalJson;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.Keyed;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.OptimizerName;
import org.steelworks.core.tensor.Shape;

/**
 * Reads and writes {@code manifest.json}. Its last key, {@code checksum}, holds the XXH3-128 of all preceding bytes,
 * which detects a flipped bit anywhere in the file.
 */
public final class ManifestCodec {
    /** The maximum size of a manifest that is read. */
    public static final long MAX_BYTES = 1L << 28;

    private static final String CHECKSUM_PREFIX = ",\n\"checksum\":\"";
    private static final int TAIL_BYTES = CHECKSUM_PREFIX.length() + 32 + "\"}\n".length();

    private ManifestCodec() {}

    /** Serialises a manifest and appends its checksum. */
    public static byte[] write(Manifest manifest) {
        String body = body(manifest);
        String checksum = Digest128.of(ByteBuffer.wrap(body.getBytes(StandardCharsets.UTF_8)))
                .hex();
        return (body + CHECKSUM_PREFIX + checksum + "\"}\n").getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Parses a manifest.
     *
     * @param location the file name for error messages
     * @throws FormatException if the manifest is damaged, incomplete or inconsistent
     */
    public static Manifest parse(byte[] bytes, String location) {
        int bodyLength = bytes.length - TAIL_BYTES;
        // ISO-8859-1 decodes to one character per byte, even for damaged input.
        String tail = bodyLength < 0 ? "" : new String(bytes, bodyLength, TAIL_BYTES, StandardCharsets.ISO_8859_1);
        if (!tail.startsWith(CHECKSUM_PREFIX) || !tail.endsWith("\"}\n")) {
            throw new FormatException(location + ": does not end in its checksum: truncated or damaged");
        }
        String storedChecksum = tail.substring(CHECKSUM_PREFIX.length(), CHECKSUM_PREFIX.length() + 32);
        String actualChecksum =
                Digest128.of(ByteBuffer.wrap(bytes, 0, bodyLength)).hex();
        if (!actualChecksum.equals(storedChecksum)) {
            throw new FormatException(
                    location + ": checksum is " + actualChecksum + ", the file says " + storedChecksum + ": damaged");
        }
        try {
            return manifest(CanonicalJson.read(new String(bytes, StandardCharsets.UTF_8), location), location);
        } catch (IllegalArgumentException | ArithmeticException e) {
            throw new FormatException(location + ": " + e.getMessage(), e);
        }
    }

    private static String body(Manifest manifest) {
        CheckpointMetadata facts = manifest.facts();
        StringBuilder text = new StringBuilder(256 * manifest.buckets().size() + 4096);
        text.append("{\"format\":").append(Manifest.FORMAT);
        appendField(text, "recipe_digest", JsonNodeFactory.instance.textNode(facts.recipeDigest()));
        ObjectNode fingerprint = JsonNodeFactory.instance.objectNode();
        facts.fingerprint().items().forEach(fingerprint::put);
        appendField(text, "fingerprint", fingerprint);
        appendField(text, "step", JsonNodeFactory.instance.numberNode(facts.step()));
        appendField(text, "applied_steps", JsonNodeFactory.instance.numberNode(facts.appliedSteps()));
        ObjectNode data = JsonNodeFactory.instance.objectNode();
        appendField(text, "data", data.put("ledger", facts.dataLedger()).put("next_sample", facts.nextSample()));
        appendField(text, "tokenizer_digest", JsonNodeFactory.instance.textNode(facts.tokenizerDigest()));
        appendField(text, "model", ModelConfigReader.write(facts.model()));
        if (facts.model().hasLora()) {
            appendField(text, "lora", lora(facts));
        }
        if (facts.optimizer() != OptimizerName.ADAMW) {
            appendField(
                    text,
                    "optimizer",
                    JsonNodeFactory.instance.textNode(facts.optimizer().key()));
        }
        appendArray(
                text,
                "parameters",
                manifest.parameters().stream().map(ManifestCodec::row).toList());
        appendArray(
                text,
                "buckets",
                manifest.buckets().stream().map(ManifestCodec::row).toList());
        return text.toString();
    }

    /** Returns the LoRA settings and base model of an adapter checkpoint as JSON. */
    public static ObjectNode lora(CheckpointMetadata facts) {
        LoraSpec spec = facts.model().lora();
        ObjectNode lora = JsonNodeFactory.instance.objectNode();
        lora.put("rank", spec.rank()).put("alpha", spec.alpha());
        spec.targets().forEach(lora.putArray("targets")::add);
        if (facts.model().hasNf4Base()) {
            lora.put("base", spec.base().key());
        }
        return lora.put("base_digest", facts.base().digest())
                .put("base_folder", facts.base().folder());
    }

    private static LoraSpec lora(JsonNode lora) {
        List<String> targets = new ArrayList<>();
        required(lora, "targets").forEach(target -> targets.add(target.asText()));
        return new LoraSpec(
                nonNegativeInt(lora, "rank"),
                required(lora, "alpha").asDouble(),
                targets,
                LoraSpec.BaseFormat.parse(lora.path("base").textValue()));
    }

    private static void appendField(StringBuilder text, String key, JsonNode value) {
        text.append(",\n\"").append(key).append("\":").append(value);
    }

    private static void appendArray(StringBuilder text, String key, List<ObjectNode> appendArray) {
        text.append(",\n\"").append(key).append("\":[");
        for (int i = 0; i < appendArray.size(); i++) {
            text.append(i == 0 ? "\n" : ",\n").append(appendArray.get(i));
        }
        text.append("]");
    }

    private static ObjectNode row(Manifest.ParameterEntry parameter) {
        ObjectNode row = JsonNodeFactory.instance.objectNode();
        row.put("name", parameter.name());
        ArrayNode shape = row.putArray("shape");
        parameter.shape().extents().forEach(shape::add);
        return row.put("vector", parameter.vector()).put("offset", parameter.offset());
    }

    private static ObjectNode row(BucketEntry entry) {
        ObjectNode row = JsonNodeFactory.instance.objectNode();
        Bucket bucket = entry.bucket();
        row.put("ordinal", bucket.ordinal()).put("vector", bucket.vector());
        row.put("offset", bucket.offset()).put("length", bucket.length());
        row.put("file", entry.file());
        ArrayNode positions = row.putArray("position");
        entry.positions().forEach(positions::add);
        ArrayNode checksums = row.putArray("xxh3");
        entry.checksums().forEach(checksum -> checksums.add(checksum.hex()));
        return row;
    }

    private static Manifest manifest(JsonNode root, String location) {
        long format = nonNegativeLong(root, "format");
        if (format != Manifest.FORMAT) {
            throw new IllegalArgumentException(
                    "format " + format + " is not supported by this version, which reads format " + Manifest.FORMAT);
        }
        List<BucketEntry> buckets = new ArrayList<>();
        required(root, "buckets").forEach(row -> buckets.add(bucket(row)));
        List<Manifest.ParameterEntry> parameters = new ArrayList<>();
        required(root, "parameters").forEach(row -> parameters.add(parameter(row)));
        return new Manifest(facts(root, location), buckets, parameters);
    }

    private static CheckpointMetadata facts(JsonNode root, String location) {
        Map<String, String> fingerprint = new TreeMap<>();
        required(root, "fingerprint")
                .fields()
                .forEachRemaining(f -> fingerprint.put(f.getKey(), f.getValue().asText()));
        JsonNode data = required(root, "data");
        JsonNode tokenizer = root.path("tokenizer_digest");
        JsonNode lora = root.get("lora");
        return new CheckpointMetadata(
                text(root, "recipe_digest"),
                new Fingerprint(fingerprint),
                nonNegativeLong(root, "step"),
                nonNegativeLong(root, "applied_steps"),
                text(data, "ledger"),
                nonNegativeLong(data, "next_sample"),
                ModelConfigReader.read(required(root, "model").toString(), location + ": model")
                        .withLora(lora == null ? null : lora(lora)),
                tokenizer.isTextual() ? tokenizer.asText() : null,
                lora == null ? null : new BaseModel(text(lora, "base_digest"), text(lora, "base_folder")),
                optimizer(root));
    }

    private static OptimizerName optimizer(JsonNode root) {
        String name = root.path("optimizer").asText(OptimizerName.ADAMW.key());
        return Keyed.find(OptimizerName.class, name)
                .orElseThrow(
                        () -> new IllegalArgumentException("optimizer " + name + " is not supported by this version"));
    }

    private static BucketEntry bucket(JsonNode row) {
        List<Long> positions = new ArrayList<>();
        JsonNode positionArray = required(row, "position");
        for (int i = 0; i < positionArray.size(); i++) {
            positions.add(nonNegativeLong(positionArray.get(i), "position"));
        }
        List<Digest128> checksums = new ArrayList<>();
        required(row, "xxh3").forEach(hex -> checksums.add(Digest128.parse(hex.asText())));
        Bucket bucket = new Bucket(
                nonNegativeInt(row, "ordinal"),
                nonNegativeInt(row, "vector"),
                nonNegativeLong(row, "offset"),
                nonNegativeInt(row, "length"));
        return new BucketEntry(bucket, text(row, "file"), positions, checksums);
    }

    private static Manifest.ParameterEntry parameter(JsonNode row) {
        List<Long> extents = new ArrayList<>();
        required(row, "shape").forEach(extent -> extents.add(extent.asLong(-1)));
        return new Manifest.ParameterEntry(
                text(row, "name"), new Shape(extents), nonNegativeInt(row, "vector"), nonNegativeLong(row, "offset"));
    }

    private static JsonNode required(JsonNode node, String key) {
        JsonNode value = node.get(key);
        if (value == null || value.isNull()) {
            throw new IllegalArgumentException("key " + key + " is missing");
        }
        return value;
    }

    private static String text(JsonNode node, String key) {
        JsonNode value = required(node, key);
        if (!value.isTextual()) {
            throw new IllegalArgumentException("key " + key + " is " + value + ", but a string is expected");
        }
        return value.asText();
    }

    private static long nonNegativeLong(JsonNode node, String key) {
        JsonNode value = node.isNumber() ? node : required(node, key);
        if (!value.isIntegralNumber() || !value.canConvertToLong() || value.longValue() < 0) {
            throw new IllegalArgumentException(
                    "key " + key + " is " + value + ", but a non-negative integer is expected");
        }
        return value.longValue();
    }

    private static int nonNegativeInt(JsonNode node, String key) {
        return Math.toIntExact(nonNegativeLong(node, key));
    }
}
