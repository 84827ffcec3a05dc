package org.steelworks.core.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.steelworks.core.id.RunId;
import org.steelworks.core.job.RunUpdate;

class RunLifeTest {
    private final RunLife life = new RunLife(new RunId("run-1"));

    @Test
    void shouldLetAStopWinOverAPause() {
        life.onRequest(RunLife.Request.PAUSE);
        life.onRequest(RunLife.Request.STOP);
        life.onRequest(RunLife.Request.PAUSE);
        life.onCannotSave();

        assertThat(life.is(RunLife.State.STOPPING)).isTrue();
        assertThat(life.request()).isEqualTo(RunLife.Request.STOP);
    }

    @Test
    void shouldTrainOnIfAPauseCannotSave() {
        life.onRequest(RunLife.Request.PAUSE);
        life.onCannotSave();

        assertThat(life.is(RunLife.State.TRAINING)).isTrue();
        life.onRequest(RunLife.Request.PAUSE);
        assertThat(life.is(RunLife.State.PAUSING)).isTrue();
    }

    @Test
    void shouldKeepARequestUntilTheRollbackIsComplete() {
        life.onChapterRequested();
        life.onRequest(RunLife.Request.SUSPEND);
        assertThat(life.admitsWorkers()).isFalse();

        life.onChapterBegun();
        assertThat(life.is(RunLife.State.STOPPING)).isTrue();
    }

    @Test
    void shouldTrainFromItsFirstGenerationUnlessARequestCameFirst() {
        assertThat(states()).containsExactly(RunLife.State.STARTING);
        assertThat(life.admitsWorkers()).isTrue();

        life.onGenerationRuns();
        assertThat(states()).containsExactly(RunLife.State.TRAINING);

        life.onRequest(RunLife.Request.PAUSE);
        life.onGenerationRuns();
        assertThat(states()).containsExactly(RunLife.State.PAUSING);
    }

    @Test
    void shouldContinueToSaveIfTheRequestIsRepeated() {
        life.onRequest(RunLife.Request.SUSPEND);
        life.onSaveBegins();
        life.onRequest(RunLife.Request.SUSPEND);
        life.onChapterBegun();
        life.onCannotSave();

        assertThat(states()).containsExactly(RunLife.State.SAVING);
    }

    @Test
    void shouldLetAStopWinOverASuspensionAndThatOverAPause() {
        life.onRequest(RunLife.Request.PAUSE);
        life.onRequest(RunLife.Request.SUSPEND);
        assertThat(life.request()).isEqualTo(RunLife.Request.SUSPEND);

        life.onRequest(RunLife.Request.STOP);
        life.onRequest(RunLife.Request.SUSPEND);
        assertThat(life.request()).isEqualTo(RunLife.Request.STOP);
        assertThat(states()).containsExactly(RunLife.State.STOPPING);
    }

    @Test
    void shouldTrainAfterARollbackDuringWhichAPauseWasDropped() {
        life.onRequest(RunLife.Request.PAUSE);
        life.onChapterRequested();
        life.onCannotSave();
        assertThat(states()).containsExactly(RunLife.State.ROLLING_BACK);

        life.onChapterBegun();
        assertThat(states()).containsExactly(RunLife.State.TRAINING);
    }

    @Test
    void shouldKeepItsResultUntilItHasEnded() {
        life.onRequest(RunLife.Request.PAUSE);
        assertThat(life.hasResult()).isFalse();

        life.onResult(new RunUpdate.Stopped(3));
        life.onCannotSave();
        assertThat(states()).containsExactly(RunLife.State.MIRRORING);
        assertThat(life.admitsWorkers()).isFalse();

        life.onClosed();
        assertThat(states()).containsExactly(RunLife.State.ENDED);
        assertThat(life.result()).isEqualTo(new RunUpdate.Stopped(3));
    }

    @Test
    void shouldReleaseItsWorkersUnlessItLeavesThemToTheNextCoordinator() {
        assertThat(life.releasesWorkers()).isTrue();

        life.onWorkersLeft();
        assertThat(life.releasesWorkers()).isFalse();
    }

    private Stream<RunLife.State> states() {
        return Stream.of(RunLife.State.values()).filter(life::is);
    }

    @Test
    void shouldRefuseIllegalTransitions() {
        assertThatThrownBy(life::onSaveBegins).hasMessage("run run-1 cannot change from STARTING to SAVING");
        assertThatThrownBy(life::onClosed).hasMessageContaining("STARTING to ENDED");

        life.onResult(new RunUpdate.Stopped(3));
        life.onRequest(RunLife.Request.STOP);
        assertThat(life.request()).isNotEqualTo(RunLife.Request.STOP);
        assertThatThrownBy(life::onChapterRequested).hasMessageContaining("MIRRORING to ROLLING_BACK");
        assertThatThrownBy(() -> life.onResult(new RunUpdate.Finished(9))).hasMessageContaining("cannot end with");
    }

    @Test
    void shouldHaveTheTransitionsThatTheManualShows() throws IOException {
        List<String> rows = Files.readAllLines(Path.of("../docs/internals/protocol.md"));
        for (RunLife.State state : RunLife.State.values()) {
            String successors = state.successors().stream()
                    .sorted()
                    .map(next -> "`" + next + "`")
                    .collect(Collectors.joining(", "));
            assertThat(rows)
                    .anyMatch(row -> row.startsWith("| `" + state + "` |")
                            && row.endsWith("| " + (successors.isEmpty() ? "None" : successors) + " |"));
        }
    }
}
