package org.steelworks.ops.run.replay;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.Fingerprint;

/** Where a range of steps is cut, so that its parts can be computed again one by one. */
public final class ReplayPlan {
    /**
     * Steps that are all of one chapter.
     *
     * @param end last step that a checkpoint of the chapter may have
     */
    public record Part(Chapter chapter, long from, long to, long end) {
        /** Steps in it. */
        public long steps() {
            return to - from + 1;
        }
    }

    /** A checkpoint that is kept, with the fingerprint of the workers that saved it. */
    public record Kept(long step, Fingerprint fingerprint) {}

    private ReplayPlan() {}

    /** A range cut where chapters begin; of a chapter that another one superseded nothing is left. */
    public static List<Part> chapters(List<Chapter> chapters, long from, long to) {
        List<Part> parts = new ArrayList<>();
        long end = Long.MAX_VALUE;
        for (int i = chapters.size() - 1; i >= 0 && end >= from; i--) {
            Chapter chapter = chapters.get(i);
            if (chapter.step() < Math.min(end, to)) {
                parts.add(0, new Part(chapter, Math.max(from, chapter.step() + 1), Math.min(end, to), end));
            }
            end = Math.min(end, chapter.step());
        }
        return parts;
    }

    /**
     * The same parts cut behind each checkpoint of their chapter: none needs what another one computes. Chapters have the
     * fingerprint that their checkpoints say where the ledger does not know it.
     *
     * @param kept oldest first
     */
    public static List<Part> cut(List<Part> chapters, List<Kept> kept) {
        List<Part> parts = new ArrayList<>();
        for (Part whole : chapters) {
            Chapter said = whole.chapter();
            Chapter chapter = new Chapter(said.number(), said.step(), fingerprint(whole, kept), said.differs());
            long from = whole.from();
            for (Kept one : kept) {
                if (one.step() >= from
                        && one.step() < whole.to()
                        && one.fingerprint().equals(chapter.fingerprint())) {
                    parts.add(new Part(chapter, from, one.step(), whole.end()));
                    from = one.step() + 1;
                }
            }
            parts.add(new Part(chapter, from, whole.to(), whole.end()));
        }
        return parts;
    }

    /** That of a part's chapter. Where the ledger names none, that of the checkpoints counts. */
    static Fingerprint fingerprint(Part part, List<Kept> kept) {
        Fingerprint newest = part.chapter().fingerprint();
        for (Kept one : kept) {
            if (part.chapter().fingerprint() == null && one.step() <= part.end()) {
                newest = one.fingerprint();
            }
        }
        return newest;
    }
}
