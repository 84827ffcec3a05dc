package org.steelworks.checkpoint.store;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.format.ElementType;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.format.SafetensorsHeader;
import org.steelworks.core.tensor.Shape;
import org.steelworks.core.testkit.Fuzzed;
import org.steelworks.core.testkit.MalformedInputs;
import org.steelworks.core.testkit.SeedExtension;

/** Fuzzes the safetensors reader. Each file must either be rejected or have only readable tensors. */
@ExtendWith(SeedExtension.class)
class WrongSafetensorsTest implements Fuzzed {
    private static final long MAX_MEMORY = 16L << 20;

    @Test
    void shouldReadOrRefuseAnyFile(@TempDir Path folder, Random random) throws Exception {
        readers(folder).get(0).run(5_000, random);
    }

    @Override
    public List<MalformedInputs> readers(Path folder) throws Exception {
        DirectoryStore store = new DirectoryStore(folder);
        SafetensorsHeader header = SafetensorsHeader.sorted(List.of(
                new SafetensorsHeader.TensorSpec("embed", ElementType.F32, Shape.of(3, 4)),
                new SafetensorsHeader.TensorSpec("scalar", ElementType.I64, Shape.of()),
                new SafetensorsHeader.TensorSpec("head.中", ElementType.BF16, Shape.of(2, 1, 5))));
        try (SafetensorsWriter writer = SafetensorsWriter.create(store, "sample", header)) {
            writer.write(ByteBuffer.allocate((int) (header.fileBytes() - header.dataStart())));
            writer.finish();
        }
        byte[] sample = Files.readAllBytes(folder.resolve("sample"));
        return List.of(new MalformedInputs(List.of(sample), FormatException.class, MAX_MEMORY, input -> {
            Files.write(folder.resolve("wrong"), input);
            readAll(store);
        }));
    }

    private static void readAll(Store store) throws IOException {
        try (SafetensorsReader file = SafetensorsReader.open(store, "wrong")) {
            for (SafetensorsHeader.Entry tensor : file.header().entries()) {
                file.read(tensor, 0, ByteBuffer.allocate((int) tensor.bytes()));
            }
        }
    }
}
