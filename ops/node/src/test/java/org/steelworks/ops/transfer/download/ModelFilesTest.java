package org.steelworks.ops.transfer.download;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.huggingface.ExportFile;
import org.steelworks.checkpoint.huggingface.SourceFolder;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.tensor.DType;
import org.steelworks.ops.testkit.TinyModel;
import org.steelworks.ops.testkit.TinyWrapper;

class ModelFilesTest {
    @Test
    void theDownloadOfAWrappersRunIsTheWrapper(@TempDir Path folder) throws IOException {
        Path run = folder.resolve("run");
        Path model = TinyWrapper.write(run.resolve("model"));
        TinyModel.writeCheckpoints(run, 1);
        Path start = Files.move(model, run.resolve("start"));
        Path out = Files.createDirectory(folder.resolve("out"));

        try (ArchiveContents contents = new ArchiveContents()) {
            new ModelFiles("tiny", DType.BF16, null, DownloadProtocol.Form.DEFAULT, Map.of(), true)
                    .addTo(contents, "out", new JobFolder(run), RunKind.SFT);
            for (ExportFile file : contents.files()) {
                ByteBuffer bytes = ByteBuffer.allocate((int) file.size());
                file.content().read(0, bytes);
                Files.write(folder.resolve(file.name()), bytes.array());
            }
        }

        assertThat(SourceFolder.isWrapper(out)).isTrue();
        assertThat(TinyWrapper.otherParts(out)).hasSize(3).isEqualTo(TinyWrapper.otherParts(start));
    }
}
