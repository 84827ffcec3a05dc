package org.steelworks.checkpoint.format;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.core.digest.CanonicalJson;
import org.steelworks.core.tensor.Shape;

/**
 * The header of a safetensors file: an 8-byte little-endian length, then that many bytes of JSON, padded with spaces to
 * a multiple of 8. Tensor data follows without gaps. New headers always include the metadata {@code format: pt}, which
 * some readers require. All offsets are 64-bit.
 */
public final class SafetensorsHeader {
    /** The maximum header size that readers accept. */
    public static final int MAX_JSON_BYTES = 100_000_000;

    private static final int LENGTH_BYTES = 8;
    private static final String METADATA = "__metadata__";

    /** A tensor to be written. */
    public record TensorSpec(String name, ElementType type, Shape shape) {
        /** Size of the data. */
        public long bytes() {
            return Math.multiplyExact(shape.elements(), (long) type.bytes());
        }
    }

    /**
     * A tensor of a file.
     *
     * @param begin first byte, counted from the start of the data
     */
    public record Entry(String name, ElementType type, Shape shape, long begin) {
        /** Size of the data. */
        public long bytes() {
            return Math.multiplyExact(shape.elements(), (long) type.bytes());
        }

        long end() {
            return Math.addExact(begin, bytes());
        }
    }

    private final List<Entry> entries;
    private final Map<String, Entry> byName = new LinkedHashMap<>();
    private final Map<String, String> metadata;
    private final long dataStart;
    private final long dataBytes;

    private SafetensorsHeader(List<Entry> entries, Map<String, String> metadata, long dataStart) {
        this.entries = List.copyOf(entries);
        this.metadata = Map.copyOf(metadata);
        this.entries.forEach(entry -> byName.put(entry.name(), entry));
        this.dataBytes = entries.isEmpty() ? 0 : entries.get(entries.size() - 1).end();
        this.dataStart = dataStart;
    }

    /** Lays tensors out by element size, widest first so that each is aligned, then by name in code point order. */
    public static SafetensorsHeader sorted(List<TensorSpec> tensors) {
        List<TensorSpec> order = new ArrayList<>(tensors);
        order.sort(Comparator.<TensorSpec>comparingInt(d -> -d.type().bytes())
                .thenComparing(TensorSpec::name, SafetensorsHeader::byCodePoint));
        return inOrder(order);
    }

    /** Lays tensors out in the given order, for streaming writers. */
    public static SafetensorsHeader inOrder(List<TensorSpec> tensors) {
        List<Entry> entries = new ArrayList<>();
        Set<String> names = new HashSet<>();
        long offset = 0;
        for (TensorSpec tensor : tensors) {
            if (!names.add(tensor.name()) || tensor.name().equals(METADATA)) {
                throw new IllegalArgumentException("tensor name '" + tensor.name() + "' is taken");
            }
            entries.add(new Entry(tensor.name(), tensor.type(), tensor.shape(), offset));
            offset = Math.addExact(offset, tensor.bytes());
        }
        Map<String, String> metadata = Map.of("format", "pt");
        return new SafetensorsHeader(entries, metadata, encode(entries, metadata).length);
    }

    /** Code point order, which is the order of the UTF-8 bytes. */
    public static int byCodePoint(String a, String b) {
        return Arrays.compareUnsigned(a.getBytes(StandardCharsets.UTF_8), b.getBytes(StandardCharsets.UTF_8));
    }

    /** Encodes the length prefix and the padded JSON. */
    public byte[] toBytes() {
        return encode(entries, metadata);
    }

    /** Returns the tensors in file order. */
    public List<Entry> entries() {
        return entries;
    }

    /** The tensor of that name, or null. */
    public Entry find(String name) {
        return byName.get(name);
    }

    /** The file's free-form metadata. */
    public Map<String, String> metadata() {
        return metadata;
    }

    /** Returns the byte offset of the tensor data in the file. */
    public long dataStart() {
        return dataStart;
    }

    /** Returns the size of the whole file. */
    public long fileBytes() {
        return Math.addExact(dataStart, dataBytes);
    }

    /**
     * Decodes and validates the length prefix, so that a bad length is rejected before any allocation.
     *
     * @param lengthPrefix the file's first 8 bytes
     * @param fileBytes the file size
     * @param location the file name for error messages
     */
    public static int jsonBytes(ByteBuffer lengthPrefix, long fileBytes, String location) {
        long length = lengthPrefix.duplicate().order(ByteOrder.LITTLE_ENDIAN).getLong();
        if (length < 2 || length > MAX_JSON_BYTES || length > fileBytes - LENGTH_BYTES) {
            throw new FormatException(
                    location + ": header length " + Long.toUnsignedString(length) + " does not fit a file of "
                            + fileBytes + " bytes: not a safetensors file, or truncated; copy it again");
        }
        return (int) length;
    }

    /**
     * Parses a header.
     *
     * @param json the header JSON, whose length {@link #jsonBytes} returned
     * @param fileBytes the file size, which the tensors must fill exactly
     * @param location the file name for error messages
     */
    public static SafetensorsHeader parse(byte[] json, long fileBytes, String location) {
        JsonNode root;
        try {
            root = CanonicalJson.read(new String(json, StandardCharsets.UTF_8), location + ": header");
        } catch (IllegalArgumentException e) {
            throw new FormatException(e.getMessage(), e);
        }
        if (!root.isObject()) {
            throw new FormatException(location + ": header is not a JSON object: not a safetensors file");
        }
        List<Entry> entries = new ArrayList<>();
        Map<String, String> metadata = new LinkedHashMap<>();
        for (Iterator<Map.Entry<String, JsonNode>> fields = root.fields(); fields.hasNext(); ) {
            Map.Entry<String, JsonNode> field = fields.next();
            if (field.getKey().equals(METADATA)) {
                field.getValue()
                        .fields()
                        .forEachRemaining(
                                m -> metadata.put(m.getKey(), m.getValue().asText()));
            } else {
                entries.add(entry(field.getKey(), field.getValue(), location));
            }
        }
        entries.sort(Comparator.comparingLong(Entry::begin).thenComparingLong(Entry::bytes));
        long dataStart = LENGTH_BYTES + (long) json.length;
        checkContiguous(entries, fileBytes - dataStart, location);
        return new SafetensorsHeader(entries, metadata, dataStart);
    }

    private static Entry entry(String name, JsonNode node, String location) {
        String context = location + ": tensor " + name;
        ElementType type = ElementType.find(node.path("dtype").asText());
        if (type == null) {
            throw new FormatException(context + " has dtype " + node.path("dtype") + ", which is not supported");
        }
        JsonNode offsets = node.path("data_offsets");
        if (!offsets.isArray() || offsets.size() != 2 || !node.path("shape").isArray()) {
            throw new FormatException(context + " needs shape and data_offsets of two numbers");
        }
        try {
            List<Long> extents = new ArrayList<>();
            node.get("shape").forEach(extent -> extents.add(nonNegativeLong(extent, context)));
            Entry entry = new Entry(name, type, new Shape(extents), nonNegativeLong(offsets.get(0), context));
            if (entry.end() != nonNegativeLong(offsets.get(1), context)) {
                throw new FormatException(context + " of shape " + entry.shape() + " and type " + type + " needs "
                        + entry.bytes() + " bytes, its data_offsets are " + offsets);
            }
            return entry;
        } catch (ArithmeticException | IllegalArgumentException e) {
            throw new FormatException(context + " has an impossible shape: " + e.getMessage(), e);
        }
    }

    private static long nonNegativeLong(JsonNode value, String context) {
        if (!value.isIntegralNumber() || !value.canConvertToLong() || value.longValue() < 0) {
            throw new FormatException(context + " has " + value + " where a non-negative integer is expected");
        }
        return value.longValue();
    }

    private static void checkContiguous(List<Entry> entries, long dataBytes, String location) {
        long offset = 0;
        for (Entry entry : entries) {
            if (entry.begin() != offset) {
                throw new FormatException(location + ": tensor " + entry.name() + " begins at data byte "
                        + entry.begin() + ", expected " + offset + ": tensors overlap or leave a hole");
            }
            offset = entry.end();
        }
        if (offset != dataBytes) {
            throw new FormatException(location + ": tensors need " + offset + " bytes of data, the file has "
                    + dataBytes + ": truncated or damaged; copy it again");
        }
    }

    private static byte[] encode(List<Entry> entries, Map<String, String> metadata) {
        ObjectNode root = JsonNodeFactory.instance.objectNode();
        ObjectNode meta = root.putObject(METADATA);
        metadata.forEach(meta::put);
        for (Entry entry : entries) {
            ObjectNode node = root.putObject(entry.name());
            node.put("dtype", entry.type().name());
            ArrayNode shape = node.putArray("shape");
            entry.shape().extents().forEach(shape::add);
            node.putArray("data_offsets").add(entry.begin()).add(entry.end());
        }
        byte[] json = root.toString().getBytes(StandardCharsets.UTF_8);
        int padded = Math.addExact(json.length, 7) & ~7;
        if (padded > MAX_JSON_BYTES) {
            throw new IllegalArgumentException("a header of " + padded + " bytes exceeds the format's limit of "
                    + MAX_JSON_BYTES + ": write several files");
        }
        ByteBuffer head = ByteBuffer.allocate(LENGTH_BYTES + padded).order(ByteOrder.LITTLE_ENDIAN);
        head.putLong(padded).put(json);
        Arrays.fill(head.array(), LENGTH_BYTES + json.length, head.capacity(), (byte) ' ');
        return head.array();
    }
}
