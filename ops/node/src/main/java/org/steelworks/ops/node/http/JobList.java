package org.steelworks.ops.node.http;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.platform.http.Responses;

/** Lists jobs with pagination, oldest or newest first, and optionally filtered by state. */
record JobList(JobClient jobs) {
    private static final String JOBS = "/api/v1/jobs";

    CompletionStage<HttpResponse> list(Call call) {
        int limit = (int) call.longQueryParameter("limit", 50, 1, JobClient.MAX_PAGE);
        String after = call.query().get("after");
        if (after != null && !after.matches("[a-z0-9-]{1,64}")) {
            throw JsonBody.malformed(
                    "the query parameter after is '" + after + "'",
                    "Give the value of the field next from the previous page");
        }
        String order = call.query().getOrDefault("order", "oldest");
        if (!order.equals("oldest") && !order.equals("newest")) {
            throw JsonBody.malformed("the query parameter order is '" + order + "'", "Give oldest or newest");
        }
        String stateFilter = call.query().get("state");
        JobId cursor = after == null ? null : new JobId(after);
        boolean newestFirst = order.equals("newest");
        Set<JobState> states = states(stateFilter);
        String baseQuery = "limit=" + limit + (newestFirst ? "&order=newest" : "")
                + (stateFilter == null ? "" : "&state=" + stateFilter);
        // The scheduler can only continue after an existing job, and the cursor's job may have been deleted.
        CompletionStage<Boolean> schedulerCanPage = stateFilter != null || newestFirst
                ? CompletableFuture.completedFuture(false)
                : cursor == null
                        ? CompletableFuture.completedFuture(true)
                        : jobs.job(cursor).handle((job, failure) -> failure == null);
        return schedulerCanPage.thenCompose(useScheduler -> useScheduler
                ? jobs.page(cursor, limit).thenApply(page -> response(call, page.jobs(), page.next(), baseQuery))
                : jobs.all().thenApply(all -> filteredPage(call, all, cursor, newestFirst, states, limit, baseQuery)));
    }

    private static HttpResponse filteredPage(
            Call call,
            List<JobView> all,
            JobId cursor,
            boolean newestFirst,
            Set<JobState> states,
            int limit,
            String query) {
        long from = cursor == null ? 0 : submissionNumber(cursor);
        List<JobView> matching = new ArrayList<>(all.stream()
                .filter(job -> from == 0
                        || (newestFirst ? submissionNumber(job.id()) < from : submissionNumber(job.id()) > from))
                .filter(job -> states.contains(job.state()))
                .toList());
        if (newestFirst) {
            Collections.reverse(matching);
        }
        List<JobView> page = matching.subList(0, Math.min(limit, matching.size()));
        String next = page.size() == matching.size()
                ? null
                : page.get(page.size() - 1).id().value();
        return response(call, page, next, query);
    }

    /** Returns the submission number at the end of an id, or 0 if there is none. */
    private static long submissionNumber(JobId id) {
        String digits = id.value().substring(id.value().lastIndexOf('-') + 1);
        return digits.matches("[0-9]{1,18}") ? Long.parseLong(digits) : 0;
    }

    private static Set<JobState> states(String stateFilter) {
        if (stateFilter == null) {
            return EnumSet.allOf(JobState.class);
        }
        Set<JobState> states = EnumSet.noneOf(JobState.class);
        for (String word : stateFilter.split(",", -1)) {
            try {
                states.add(JobState.valueOf(word.toUpperCase(Locale.ROOT)));
            } catch (IllegalArgumentException e) {
                throw JsonBody.malformed(
                        "the query parameter state has '" + word + "'",
                        "Give one or more of queued, starting, running, stopping, stopped, failed, succeeded,"
                                + " separated by commas");
            }
        }
        return states;
    }

    private static HttpResponse response(Call call, List<JobView> page, String next, String query) {
        ObjectNode body = JsonNodeFactory.instance.objectNode();
        ArrayNode list = body.putArray("jobs");
        page.forEach(job -> list.add(StatusJson.job(Visibility.of(call).shown(job))));
        body.put("next", next);
        HttpResponse response = Responses.json(200, body);
        return next == null
                ? response
                : response.addHeader(
                        RawHeader.create("Link", "<" + JOBS + "?" + query + "&after=" + next + ">; rel=\"next\""));
    }
}
