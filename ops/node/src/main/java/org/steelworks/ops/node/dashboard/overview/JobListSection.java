package org.steelworks.ops.node.dashboard.overview;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.job.LeadingMetric;
import org.steelworks.core.spec.Keyed;
import org.steelworks.ops.node.dashboard.page.Page;
import org.steelworks.ops.node.dashboard.page.PageRequest;
import org.steelworks.ops.node.dashboard.page.Sections;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.run.curves.MetricNames;

/**
 * Filters, sorts and paginates the job list. By default, and among equal values, active jobs come first, then queued
 * jobs by priority, then finished jobs with the newest first.
 */
public final class JobListSection {

    private JobListSection() {}

    /**
     * The selected filter, order and page.
     *
     * @param state the lowercase name of a {@link Group}, or empty for all
     * @param text a substring of the job's id, name, kind, reason or owner
     * @param sort the key of a {@link Column}, after a minus sign for a descending order. Otherwise the order is the default
     */
    public record Options(String state, String text, String sort, int page) {
        static Options of(PageRequest request) {
            return new Options(
                    request.query().getOrDefault("state", ""),
                    request.text(),
                    request.query().getOrDefault(Sections.SORT, ""),
                    request.page(Sections.PAGE));
        }

        Optional<Column> column() {
            return Stream.of(Column.values())
                    .filter(column -> sort.equals(column.key()) || sort.equals("-" + column.key()))
                    .findFirst();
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

    /** The columns that the list can be sorted by. The heading of each is the word {@code col.KEY}. */
    enum Column implements Keyed {
        JOB,
        STATE,
        DONE,
        LEFT,
        METRIC,
        RATE,
        WORKERS,
        PRIORITY,
        CHANGED
    }

    /** A row's place in the order of a column. The text comes first, so that different metrics never mix. */
    private record SortValue(String text, double number) {
        private static final Comparator<SortValue> ORDER = Comparator.comparing(
                        SortValue::text, String.CASE_INSENSITIVE_ORDER)
                .thenComparingDouble(SortValue::number);

        static @Nullable SortValue of(String text, @Nullable Number number) {
            return number == null || !Double.isFinite(number.doubleValue())
                    ? null
                    : new SortValue(text, number.doubleValue());
        }
    }

    /** Returns rows of jobs. The jobs of a sweep share one row, by default at the position of the first of them. */
    public static Page<List<JobView>> of(ClusterSnapshot snapshot, Options options) {
        List<JobView> active = new ArrayList<>();
        List<JobView> queued = new ArrayList<>();
        List<JobView> ended = new ArrayList<>();
        for (JobView job : snapshot.jobs()) {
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
        options.column().ifPresent(column -> {
            Comparator<List<JobView>> order = Comparator.comparing(
                    row -> sortValue(column, row, snapshot),
                    Comparator.nullsLast(
                            options.sort().startsWith("-") ? SortValue.ORDER.reversed() : SortValue.ORDER));
            rows.forEach(row -> row.sort(Comparator.comparing(job -> List.of(job), order)));
            rows.sort(order);
        });
        return Page.of(rows, options.page(), Page.ROWS);
    }

    /** Returns null if the row has no value. A sweep has the value that its row shows, or else that of its first job. */
    private static @Nullable SortValue sortValue(Column column, List<JobView> row, ClusterSnapshot snapshot) {
        JobView first = row.get(0);
        return switch (column) {
            case JOB -> new SortValue(row.size() == 1 ? first.name() : first.group(), 0);
            case STATE -> SortValue.of("", first.state().ordinal());
            case DONE -> SortValue.of("", (double) step(row) / steps(row));
            case LEFT -> SortValue.of("", Sections.secondsLeft(snapshot, first));
            case METRIC ->
                metric(first)
                        .map(metric -> SortValue.of(metric.name(), metric.value()))
                        .orElse(null);
            case RATE -> SortValue.of("", rate(row, snapshot));
            case WORKERS -> SortValue.of("", workers(row));
            case PRIORITY -> SortValue.of("", priority(row));
            case CHANGED -> SortValue.of("", changedMs(row));
        };
    }

    static Optional<LeadingMetric> metric(JobView job) {
        return Optional.ofNullable(job.loss())
                .map(loss -> Objects.requireNonNullElse(job.leading(), new LeadingMetric(MetricNames.LOSS, loss)));
    }

    static long step(List<JobView> row) {
        return row.stream().mapToLong(JobView::step).sum();
    }

    static long steps(List<JobView> row) {
        return row.stream().mapToLong(JobView::steps).sum();
    }

    /** Returns the tokens per second, or null if they are unknown. */
    static @Nullable Double rate(List<JobView> row, ClusterSnapshot snapshot) {
        return counted(row)
                .filter(job -> !snapshot.isStalled(job))
                .map(JobView::tokensPerSecond)
                .filter(Objects::nonNull)
                .reduce(Double::sum)
                .orElse(null);
    }

    static int workers(List<JobView> row) {
        return counted(row).mapToInt(JobView::workers).sum();
    }

    /** An ended job keeps its last rate and workers. The sums of a sweep omit them. */
    private static Stream<JobView> counted(List<JobView> row) {
        return row.stream().filter(job -> row.size() == 1 || job.state().active());
    }

    static int priority(List<JobView> row) {
        return row.stream().mapToInt(JobView::priority).max().orElseThrow();
    }

    static long changedMs(List<JobView> row) {
        return row.stream().mapToLong(JobView::changedMs).max().orElseThrow();
    }
}
