package org.steelworks.ops.run.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ForkInputsTest {
    @TempDir
    private Path folder;

    @ParameterizedTest
    @ValueSource(strings = {"my teacher", "./my teacher/", "\"./my teacher\"", " 'my teacher'"})
    void shouldReplaceALocalTeacherByItsUpload(String value) throws IOException {
        Path teacher = Files.createDirectory(folder.resolve("my teacher"));
        ForkRequest request = new ForkRequest(2, List.of("distill.teacher=" + value, "distill.weight=1"), List.of(), 0);

        assertThat(request.localInputs(folder)).containsExactly(teacher);
        assertThat(request.resolvedIn(folder, Map.of(teacher.toString(), "/uploads/1"))
                        .sets())
                .containsExactly("distill.teacher=\"/uploads/1\"", "distill.weight=1");
        assertThat(request.resolvedIn(folder, Map.of()).sets()).startsWith("distill.teacher=\"" + teacher + "\"");
    }

    @Test
    void shouldLeaveAHubNameAndOtherKeysAlone() throws IOException {
        Files.createDirectory(folder.resolve("1"));
        ForkRequest request =
                new ForkRequest(2, List.of("distill.teacher=owner/name", "distill.weight=1"), List.of(), 0);

        assertThat(request.localInputs(folder)).isEmpty();
        assertThat(request.resolvedIn(folder, Map.of())).isEqualTo(request);
    }
}
