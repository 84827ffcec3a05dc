package org.steelworks.ops.node.dashboard;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;

/**
 * Which jobs a page shows: what runs first, then what waits in the order in which it will start, then what has ended,
 * newest first.
 */
final class JobListSection {
    /** In a page's query. */
    static final String PAGE = "page";

    private JobListSection() {}

    /**
     * What a reader wants to see.
     *
     * @param state one of {@link Group}'s words, empty for all
     * @param text part of id, name, kind or reason
     */
    record Wish(String state, String text, int page) {
        static Wish of(PageRequest asked) {
            return new Wish(asked.query().getOrDefault("state", ""), asked.text(), asked.page(PAGE));
        }

        private boolean fits(JobView job) {
            String wanted = text.toLowerCase(Locale.ROOT);
            boolean named = wanted.isEmpty()
                    || String.join("\n", job.id().value(), job.name(), job.kind(), job.reason())
                            .toLowerCase(Locale.ROOT)
                            .contains(wanted);
            return named && (state.isEmpty() || Group.of(job.state()).word().equals(state));
        }
    }

    /** What readers tell apart. */
    enum Group {
        ACTIVE,
        QUEUED,
        FAILED,
        ENDED;

        static Group of(JobState state) {
            return state.active()
                    ? ACTIVE
                    : state == JobState.QUEUED ? QUEUED : state == JobState.FAILED ? FAILED : ENDED;
        }

        String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** {@code all} are in the order of their submits. */
    static Page<JobView> of(List<JobView> all, Wish wish) {
        List<JobView> active = new ArrayList<>();
        List<JobView> queued = new ArrayList<>();
        List<JobView> ended = new ArrayList<>();
        for (JobView job : all) {
            if (wish.fits(job)) {
                (job.state().active() ? active : job.state() == JobState.QUEUED ? queued : ended).add(job);
            }
        }
        queued.sort(Comparator.comparingInt(JobView::priority).reversed());
        // of those that ended in the same moment, too
        Collections.reverse(ended);
        ended.sort(Comparator.comparingLong(JobView::changedMs).reversed());
        active.addAll(queued);
        active.addAll(ended);
        return Page.of(active, wish.page(), Page.ROWS);
    }
}
