package org.steelworks.ops.cli.model;

import java.io.IOException;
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

    /** Writes the tensors to a file atomically. */
    static void write(Path file, Iterable<HostTensor> tensors) throws IOException {
        Path absolute = file.toAbsolutePath();
        Store store = new DirectoryStore(absolute.getParent());
        store.makeFolder("");
        String name = absolute.getFileName().toString();
        List<SafetensorsHeader.TensorSpec> tensorSpecs = new ArrayList<>();
        Map<String, HostTensor> byName = new LinkedHashMap<>();
        for (HostTensor tensor : tensors) {
            tensorSpecs.add(
                    new SafetensorsHeader.TensorSpec(tensor.name(), ElementType.of(tensor.dtype()), tensor.shape()));
            byName.put(tensor.name(), tensor);
        }
        SafetensorsHeader header = SafetensorsHeader.sorted(tensorSpecs);
        String temporary = name + ".tmp";
        try (SafetensorsWriter writer = SafetensorsWriter.create(store, temporary, header)) {
            for (SafetensorsHeader.Entry entry : header.entries()) {
                writer.write(byName.get(entry.name()).bytes());
            }
            writer.finish();
        }
        store.rename(temporary, name);
        store.syncFolder("");
    }
}
