package org.steelworks.ops.run.replay;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.Fingerprint;

/** Splits a range of steps into parts that can be replayed independently. */
public final class ReplayPlan {
    /**
     * An inclusive range of steps within one chapter.
     *
     * @param end the last step at which a checkpoint belongs to the chapter
     */
    public record Part(Chapter chapter, long from, long to, long end) {
        public long steps() {
            return to - from + 1;
        }
    }

    /** A checkpoint that is kept, with the fingerprint of the workers that saved it. */
    public record RetainedCheckpoint(long step, Fingerprint fingerprint) {}

    private ReplayPlan() {}

    /** Splits a range at chapter boundaries. Superseded steps are excluded. */
    public static List<Part> chapters(List<Chapter> chapters, long from, long to) {
        List<Part> parts = new ArrayList<>();
        long chapterEnd = Long.MAX_VALUE;
        for (int i = chapters.size() - 1; i >= 0 && chapterEnd >= from; i--) {
            Chapter chapter = chapters.get(i);
            if (chapter.step() < Math.min(chapterEnd, to)) {
                parts.add(
                        0, new Part(chapter, Math.max(from, chapter.step() + 1), Math.min(chapterEnd, to), chapterEnd));
            }
            chapterEnd = Math.min(chapterEnd, chapter.step());
        }
        return parts;
    }

    /**
     * Splits the parts further after each checkpoint of their chapter, so that no part depends on another. A chapter
     * without a fingerprint in the ledger gets that of its checkpoints.
     *
     * @param retainedCheckpoints the retained checkpoints, oldest first
     */
    public static List<Part> splitAtCheckpoints(List<Part> chapters, List<RetainedCheckpoint> retainedCheckpoints) {
        List<Part> parts = new ArrayList<>();
        for (Part chapterPart : chapters) {
            Chapter recorded = chapterPart.chapter();
            Chapter chapter = new Chapter(
                    recorded.number(),
                    recorded.step(),
                    fingerprint(chapterPart, retainedCheckpoints),
                    recorded.differs());
            long from = chapterPart.from();
            for (RetainedCheckpoint checkpoint : retainedCheckpoints) {
                if (checkpoint.step() >= from
                        && checkpoint.step() < chapterPart.to()
                        && checkpoint.fingerprint().equals(chapter.fingerprint())) {
                    parts.add(new Part(chapter, from, checkpoint.step(), chapterPart.end()));
                    from = checkpoint.step() + 1;
                }
            }
            parts.add(new Part(chapter, from, chapterPart.to(), chapterPart.end()));
        }
        return parts;
    }

    /** Returns the fingerprint of a part's chapter from the ledger, or else from the chapter's newest checkpoint. */
    static Fingerprint fingerprint(Part part, List<RetainedCheckpoint> retainedCheckpoints) {
        Fingerprint newest = part.chapter().fingerprint();
        for (RetainedCheckpoint checkpoint : retainedCheckpoints) {
            if (part.chapter().fingerprint() == null && checkpoint.step() <= part.end()) {
                newest = checkpoint.fingerprint();
            }
        }
        return newest;
    }
}
