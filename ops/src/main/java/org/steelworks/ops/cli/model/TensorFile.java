package org.steelworks.ops.cli.model;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.checkpoint.format.ElementType;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.format.SafetensorsHeader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.checkpoint.store.SafetensorsReader;
import org.steelworks.checkpoint.store.SafetensorsWriter;
import org.steelworks.checkpoint.store.Store;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.HostTensor;
import org.steelworks.core.tensor.Shape;

/** Reads and writes whole tensors of a safetensors file. */
final class TensorFile {
    private TensorFile() {}

    /** Reads a tensor of token ids. Returns null if the file has no tensor of that name. */
    static HostTensor read(Path file, String name) throws IOException {
        return read(file, name, List.of(DType.I64, DType.I32));
    }

    /** Reads an integer or floating-point tensor. Returns null if the file has no tensor of that name. */
    static HostTensor readNumeric(Path file, String name) throws IOException {
        return read(file, name, List.of(DType.I64, DType.I32, DType.F32, DType.F64));
    }

    private static HostTensor read(Path file, String name, List<DType> allowedTypes) throws IOException {
        if (!Files.isRegularFile(file)) {
            throw new NoSuchFileException(file + ": there is no such file; give a safetensors file");
        }
        Path absolute = file.toAbsolutePath();
        Store store = new DirectoryStore(absolute.getParent());
        try (SafetensorsReader reader =
                SafetensorsReader.open(store, absolute.getFileName().toString())) {
            SafetensorsHeader.Entry entry = reader.header().find(name);
            if (entry == null) {
                return null;
            }
            DType dtype = dtype(entry.type(), allowedTypes, file, name);
            var bytes = AlignedBuffers.allocate(dtype, entry.shape().elements());
            reader.read(entry, 0, bytes);
            return new HostTensor(name, dtype, entry.shape(), bytes.flip());
        }
    }

    /** All elements of a tensor of I64 or I32. */
    static long[] integers(HostTensor tensor) {
        long[] values = new long[Math.toIntExact(tensor.shape().elements())];
        var bytes = tensor.bytes().order(java.nio.ByteOrder.LITTLE_ENDIAN);
        for (int i = 0; i < values.length; i++) {
            values[i] = tensor.dtype() == DType.I64 ? bytes.getLong(8 * i) : bytes.getInt(4 * i);
        }
        return values;
    }

    private static DType dtype(ElementType type, List<DType> allowedTypes, Path file, String name) {
        for (DType dtype : allowedTypes) {
            if (ElementType.of(dtype) == type) {
                return dtype;
            }
        }
        throw new FormatException(file + ": tensor " + name + " is " + type
                + (allowedTypes.contains(DType.F32)
                        ? "; it must be I64, I32, F32 or F64: convert it with .to(torch.float32)"
                        : "; token ids must be I64 or I32: convert it with .to(torch.int64)"));
    }

    /**
     * Writes the tensors to a file atomically. Matrices with one name and shape are written side by side as one matrix,
     * which may be larger than any buffer.
     */
    static void write(Path file, Iterable<HostTensor> tensors) throws IOException {
        Path absolute = file.toAbsolutePath();
        Store store = new DirectoryStore(absolute.getParent());
        store.makeFolder("");
        String name = absolute.getFileName().toString();
        List<SafetensorsHeader.TensorSpec> tensorSpecs = new ArrayList<>();
        Map<String, List<HostTensor>> byName = new LinkedHashMap<>();
        tensors.forEach(tensor ->
                byName.computeIfAbsent(tensor.name(), key -> new ArrayList<>()).add(tensor));
        for (List<HostTensor> parts : byName.values()) {
            HostTensor first = parts.get(0);
            Shape shape = parts.size() == 1
                    ? first.shape()
                    : Shape.of(first.shape().extent(0), first.shape().extent(1) * parts.size());
            tensorSpecs.add(new SafetensorsHeader.TensorSpec(first.name(), ElementType.of(first.dtype()), shape));
        }
        SafetensorsHeader header = SafetensorsHeader.sorted(tensorSpecs);
        String temporary = name + ".tmp";
        try (SafetensorsWriter writer = SafetensorsWriter.create(store, temporary, header)) {
            for (SafetensorsHeader.Entry entry : header.entries()) {
                writeRows(byName.get(entry.name()), writer);
            }
            writer.finish();
        }
        store.rename(temporary, name);
        store.syncFolder("");
    }

    private static void writeRows(List<HostTensor> parts, SafetensorsWriter writer) throws IOException {
        if (parts.size() == 1) {
            writer.write(parts.get(0).bytes());
            return;
        }
        Shape shape = parts.get(0).shape();
        int pieceBytes = Math.toIntExact(shape.extent(1) * parts.get(0).dtype().bytes());
        ByteBuffer joined = ByteBuffer.allocate(pieceBytes * parts.size());
        for (int row = 0; row < shape.extent(0); row++) {
            joined.clear();
            for (HostTensor part : parts) {
                joined.put(part.data().slice(row * pieceBytes, pieceBytes));
            }
            writer.write(joined.flip());
        }
    }
}
