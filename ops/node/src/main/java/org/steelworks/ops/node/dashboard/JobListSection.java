package org.steelworks.ops.node.dashboard;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;

/**
 * Filters, sorts and paginates the job list. Active jobs come first, then queued jobs by priority, then finished
 * jobs with the newest first.
 */
final class JobListSection {
    /** The query parameter for the page number. */
    static final String PAGE = "page";

    private JobListSection() {}

    /**
     * The selected filter and page.
     *
     * @param state the lowercase name of a {@link Group}, or empty for all
     * @param text a substring of the job's id, name, kind, reason or owner
     */
    record Options(String state, String text, int page) {
        static Options of(PageRequest request) {
            return new Options(request.query().getOrDefault("state", ""), request.text(), request.page(PAGE));
        }

        private boolean matches(JobView job) {
            String searchText = text.toLowerCase(Locale.ROOT);
            boolean textMatches = searchText.isEmpty()
                    || String.join(
                                    "\n",
                                    job.id().value(),
                                    job.name(),
                                    job.kind(),
                                    job.reason(),
                                    job.owner() == null ? "" : job.owner().name())
                            .toLowerCase(Locale.ROOT)
                            .contains(searchText);
            return textMatches
                    && (state.isEmpty()
                            || Group.of(job.state()).key().equals(state)
                            || (job.isDoubtful() && Group.DOUBTFUL.key().equals(state)));
        }
    }

    /** The groups of job states that the filter offers. */
    enum Group {
        ACTIVE,
        QUEUED,
        FAILED,
        ENDED,
        /** Jobs in any state. */
        DOUBTFUL;

        static Group of(JobState state) {
            return state.active()
                    ? ACTIVE
                    : state == JobState.QUEUED ? QUEUED : state == JobState.FAILED ? FAILED : ENDED;
        }

        String key() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * Returns rows of jobs. The jobs of a sweep share one row, at the position of the first of them.
     *
     * @param jobs all jobs, in submission order
     */
    static Page<List<JobView>> of(List<JobView> jobs, Options options) {
        List<JobView> active = new ArrayList<>();
        List<JobView> queued = new ArrayList<>();
        List<JobView> ended = new ArrayList<>();
        for (JobView job : jobs) {
            if (options.matches(job)) {
                (job.state().active() ? active : job.state() == JobState.QUEUED ? queued : ended).add(job);
            }
        }
        queued.sort(Comparator.comparingInt(JobView::priority).reversed());
        // The sort is stable, so among jobs that ended at the same time the last submitted comes first.
        Collections.reverse(ended);
        ended.sort(Comparator.comparingLong(JobView::changedMs).reversed());
        active.addAll(queued);
        active.addAll(ended);
        List<List<JobView>> rows = new ArrayList<>();
        Map<String, List<JobView>> sweeps = new HashMap<>();
        for (JobView job : active) {
            List<JobView> row = job.group() == null
                    ? new ArrayList<>()
                    : sweeps.computeIfAbsent(job.group(), group -> new ArrayList<>());
            if (row.isEmpty()) {
                rows.add(row);
            }
            row.add(job);
        }
        return Page.of(rows, options.page(), Page.ROWS);
    }
}
