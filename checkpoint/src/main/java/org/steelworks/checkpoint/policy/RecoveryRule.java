package org.steelworks.checkpoint.policy;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Chooses the checkpoint to resume from: the newest one that is complete, belongs to the run and has valid checksums.
 * Verification reads whole files, so the rule requests it for one checkpoint at a time. On {@link Verify}, the caller
 * verifies that candidate and calls the rule again.
 */
public final class RecoveryRule {
    /** The verification state of a candidate. {@code VALID} means that all checksums match. */
    public enum Checksums {
        UNKNOWN,
        VALID,
        INVALID
    }

    /**
     * A folder that may be a checkpoint.
     *
     * @param step the step in the folder's name
     * @param incomplete why the folder is unreadable, or null
     * @param recipeDigest the checkpoint's recipe digest, or null if unreadable
     * @param fingerprint the checkpoint's fingerprint, or null if unreadable
     * @param checksums the verification state
     * @param checksumError the first verification error, or null
     */
    public record Candidate(
            long step,
            String incomplete,
            String recipeDigest,
            Fingerprint fingerprint,
            Checksums checksums,
            String checksumError) {
        /** A folder that cannot be read. */
        public static Candidate incomplete(long step, String reason) {
            return new Candidate(step, reason, null, null, Checksums.UNKNOWN, null);
        }

        /** A candidate with a readable manifest and unverified checksums. */
        public static Candidate readable(long step, String recipeDigest, Fingerprint fingerprint) {
            return new Candidate(step, null, recipeDigest, fingerprint, Checksums.UNKNOWN, null);
        }

        /** Returns a copy with the verification result. {@code fault} is null if all checksums match. */
        public Candidate withVerificationResult(String fault) {
            Checksums checksumState = fault == null ? Checksums.VALID : Checksums.INVALID;
            return new Candidate(step, incomplete, recipeDigest, fingerprint, checksumState, fault);
        }
    }

    /**
     * The requirements that a checkpoint must meet.
     *
     * @param recipeDigest the run's recipe digest
     * @param fingerprint the current workers' fingerprint, or null to accept any
     * @param chapterStartStep the step after which the current chapter began, or 0 for the first chapter. That step's checkpoint
     *     is accepted with any fingerprint, and earlier ones are rejected
     * @param forced whether to accept another recipe or fingerprint, at the cost of bit-exactness
     */
    public record Requirements(String recipeDigest, Fingerprint fingerprint, long chapterStartStep, boolean forced) {

        /** Returns the requirements of a run in the given chapter. */
        public static Requirements of(String recipeDigest, Chapter chapter) {
            return new Requirements(recipeDigest, chapter.fingerprint(), chapter.step(), false);
        }
    }

    public sealed interface Decision {
        /** Explains the decision, including why newer checkpoints were skipped. */
        Reason reason();
    }

    /** Verify this step's checkpoint, then call the rule again. */
    public record Verify(long step, Reason reason) implements Decision {}

    /**
     * Resume from this step's checkpoint.
     *
     * @param exact false if it was forced despite a different recipe or fingerprint
     */
    public record Resume(long step, boolean exact, Reason reason) implements Decision {}

    /** No checkpoint is usable. Initialise step 0 from the recipe. */
    public record StartFresh(Reason reason) implements Decision {}

    /** No checkpoint is usable and the chapter began after step 0, so the run cannot continue in this chapter. */
    public record Lost(Reason reason) implements Decision {}

    private RecoveryRule() {}

    /** Chooses among the candidates, which may be in any order. */
    public static Decision decide(List<Candidate> candidates, Requirements requirements) {
        List<Candidate> newestFirst = new ArrayList<>(candidates);
        newestFirst.sort(Comparator.comparingLong(Candidate::step).reversed());
        List<Reason> skipped = new ArrayList<>();
        for (Candidate candidate : newestFirst) {
            String unusableReason = unusableReason(candidate);
            String mismatch = unusableReason == null ? mismatch(candidate, requirements) : null;
            if (unusableReason != null || (mismatch != null && !requirements.forced())) {
                skipped.add(ReasonCode.CHECKPOINT_SKIPPED.of(
                        candidate.step(), unusableReason != null ? unusableReason : mismatch));
            } else if (candidate.checksums() == Checksums.UNKNOWN) {
                return new Verify(
                        candidate.step(), withSkipped(ReasonCode.CHECKPOINT_UNCHECKED.of(candidate.step()), skipped));
            } else {
                Reason inexact = mismatch == null ? Reason.NONE : ReasonCode.CHECKPOINT_FORCED.of(mismatch);
                return new Resume(
                        candidate.step(),
                        mismatch == null,
                        withSkipped(
                                ReasonCode.CHECKPOINT_CHOSEN
                                        .of(candidate.step())
                                        .withDetail(inexact),
                                skipped));
            }
        }
        if (requirements.chapterStartStep() > 0) {
            return new Lost(
                    withSkipped(ReasonCode.CHAPTER_CHECKPOINT_LOST.of(requirements.chapterStartStep()), skipped));
        }
        return new StartFresh(
                candidates.isEmpty()
                        ? ReasonCode.NO_CHECKPOINT.of()
                        : withSkipped(ReasonCode.NO_USABLE_CHECKPOINT.of(), skipped));
    }

    private static Reason withSkipped(Reason reason, List<Reason> skipped) {
        return reason.withDetail(Reason.combine(skipped));
    }

    private static String unusableReason(Candidate candidate) {
        if (candidate.incomplete() != null) {
            return "not complete: " + candidate.incomplete();
        }
        return candidate.checksums() == Checksums.INVALID ? "damaged: " + candidate.checksumError() : null;
    }

    private static String mismatch(Candidate candidate, Requirements requirements) {
        if (!candidate.recipeDigest().equals(requirements.recipeDigest())) {
            return "recipe digest " + candidate.recipeDigest() + " is not this run's " + requirements.recipeDigest();
        }
        if (candidate.step() < requirements.chapterStartStep()) {
            return "of an earlier chapter";
        }
        boolean startsChapter =
                requirements.chapterStartStep() > 0 && candidate.step() == requirements.chapterStartStep();
        return requirements.fingerprint() == null || startsChapter
                ? null
                : requirements
                        .fingerprint()
                        .describeFirstDifference(candidate.fingerprint())
                        .orElse(null);
    }
}
