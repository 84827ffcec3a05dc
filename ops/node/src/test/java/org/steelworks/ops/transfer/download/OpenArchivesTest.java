package org.steelworks.ops.transfer.download;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.checkpoint.huggingface.ExportFile;
import org.steelworks.core.id.JobId;

class OpenArchivesTest {
    private static final JobId JOB = new JobId("sft-0001");

    private final List<String> closed = new ArrayList<>();
    private long nowNs;
    private final OpenArchives archives = new OpenArchives(() -> nowNs);

    private Archive archive(String name) throws IOException {
        ArchiveContents contents = new ArchiveContents();
        contents.add("job", ExportFile.of(name, new byte[1]), "");
        contents.keepOpen(() -> closed.add(name));
        return new TarArchive(contents);
    }

    @Test
    void shouldCloseAnUnusedArchiveAfterTheRetentionPeriod() throws IOException {
        Archive used = archive("used");
        archives.add(JOB, used);
        archives.add(JOB, archive("abandoned"));
        nowNs += OpenArchives.RETENTION.toNanos() - 1;
        archives.getAndTouch(used.metadata().version());
        nowNs++;
        archives.expire();
        assertThat(closed).containsExactly("abandoned");
    }

    @Test
    void shouldEvictOnlyIdleArchives() throws IOException {
        for (int i = 0; i < OpenArchives.MAX_OPEN; i++) {
            assertThat(archives.add(JOB, archive("open " + i))).isTrue();
        }
        assertThat(archives.add(JOB, archive("too early"))).isFalse();
        nowNs += OpenArchives.EVICTABLE_AFTER.toNanos();
        assertThat(archives.add(JOB, archive("later"))).isTrue();
        assertThat(closed).containsExactly("too early", "open 0");
    }

    @Test
    void shouldNotReturnAnArchiveForADifferentJobId() throws IOException {
        Archive archive = archive("model");
        archives.add(JOB, archive);
        assertThat(archives.getAndTouch(
                        new JobId("sft-0002"), archive.metadata().version()))
                .isNull();
        assertThat(archives.getAndTouch(JOB, archive.metadata().version())).isSameAs(archive);
    }
}
