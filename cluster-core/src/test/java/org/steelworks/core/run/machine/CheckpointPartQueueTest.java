package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.reason.ReasonCode;

/** Tests the queue through its {@link CheckpointScheduler}, by what storage receives. */
class CheckpointPartQueueTest extends CheckpointFixture {
    private static final Member C = new Member(new WorkerId("c", 0), 1);

    @BeforeEach
    void startTraining() {
        begin(Base.initial());
    }

    @Test
    void shouldForwardEachPartOnceAndOneCheckpointAtATime() {
        write(10, A, A);
        write(30, A);
        write(20, A, B);
        assertThat(saves.isPublishing()).isFalse();
        write(10, B);
        assertThat(saves.isPublishing()).isTrue();
        assertThat(forwardedSteps()).containsExactly(10L, 10L);

        saves.onPublished(10, nowNs);
        assertThat(forwardedSteps()).containsExactly(10L, 10L, 20L, 20L);
        saves.onFailed(20, FULL, nowNs);

        assertThat(forwardedSteps()).containsExactly(10L, 10L, 20L, 20L, 30L);
        assertThat(saves.isPublishing()).isFalse();
    }

    @Test
    void shouldKeepCollectingACheckpointWhenAnotherOneEnds() {
        write(20, A);
        write(30, A);

        saves.onStored(10, nowNs);
        saves.onFailed(30, FULL, nowNs);

        assertThat(effects.all(PortCall.AbandonSave.class)).containsExactly(new PortCall.AbandonSave(30));
        assertThat(forwardedSteps()).containsExactly(20L);
    }

    @Test
    void shouldRemoveThePartsOfASecondSaveOfAStepThatStorageHasFinished() {
        write(10, A, B);

        saves.onStored(10, nowNs);

        assertThat(effects.log).endsWith(new PortCall.AbandonSave(10));
        assertThat(saves.isPublishing()).isFalse();
    }

    @Test
    void shouldIgnorePartsOfPublishedAndAbandonedCheckpoints() {
        saves.onStored(20, nowNs);
        saves.onStored(10, nowNs);
        saves.onFailed(30, FULL, nowNs);

        write(20, A);
        write(30, A);

        assertThat(forwardedSteps()).isEmpty();
    }

    @Test
    void shouldStartOverWhenOtherMembersWrite() {
        write(10, A);
        write(20, A);
        saves.onFailed(30, FULL, nowNs);
        members = List.of(A, C);
        regroupAt(30);
        effects.clear();

        saves.onPart(part(B, 1, 10), nowNs);
        write(30, A, C);

        assertThat(forwardedSteps()).containsExactly(30L, 30L);
        assertThat(saves.isPublishing()).isTrue();
    }

    @Test
    void shouldWriteADamagedCheckpointAgainAfterReturningToAnOlderOne() {
        saves.onPublished(20, nowNs);

        begin(Base.checkpoint(10, 10, "step-10"));
        write(10, A);
        write(20, A);

        assertThat(forwardedSteps()).containsExactly(20L);
    }

    @Test
    void shouldContinueSavesAgainOnceALaterCheckpointHasReplacedAFailedOne() {
        saves.onFailed(10, FULL, nowNs);
        saves.onPublished(20, nowNs);
        write(30, A);

        assertThat(regroupAt(30).oldestValidGeneration()).isOne();
    }

    @Test
    void shouldAcceptNoPartBetweenARollbackAndTheNextGeneration() {
        write(10, A, B);
        write(20, A);
        effects.clear();

        saves.onRollback();
        assertThat(saves.isPublishing()).isFalse();
        write(20, B);
        assertThat(effects.log).isEmpty();

        begin(Base.initial());
        write(10, A);
        assertThat(forwardedSteps()).containsExactly(10L);
    }

    @Test
    void shouldDropTheOldestWaitingCheckpointOnceMoreThanEightWait() {
        LongStream.rangeClosed(1, 9).forEach(step -> write(step, A, B));
        assertThat(saves.failures()).isZero();
        effects.clear();

        write(10, A, B);

        assertThat(effects.log)
                .containsExactly(failureEvent(2, ReasonCode.SAVES_TOO_SLOW.of()), new PortCall.AbandonSave(2));
        saves.onPublished(1, nowNs);
        assertThat(forwardedSteps()).containsExactly(3L, 3L);
    }

    @Test
    void shouldMissAPartOnlyOnceItsWriterHasPassedItsStep() {
        saves.onStepRecorded(10);
        write(10, A);
        saves.onSavedThrough(A, 10, nowNs);
        saves.onSavedThrough(C, 10, nowNs);
        saves.onSavedThrough(B, 9, nowNs);
        assertThat(saves.failures()).isZero();

        saves.onSavedThrough(B, 10, nowNs);

        assertThat(saves.failures()).isOne();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldMissNoPartOfALastCheckpointThatHasEnded(boolean failed) {
        if (failed) {
            saves.onFailed(100, FULL, nowNs);
        } else {
            saves.onPublished(100, nowNs);
        }
        effects.clear();

        saves.onSavedThrough(A, 100, nowNs);

        assertThat(effects.log).isEmpty();
    }
}
