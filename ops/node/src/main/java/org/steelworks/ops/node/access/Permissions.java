package org.steelworks.ops.node.access;

import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.steelworks.core.job.JobView;

/**
 * The requests that the API accepts from one token. A page asks before it offers a request. The router supplies the
 * rules that it enforces, so a page knows no roles.
 *
 * @param routes whether the token's role suffices for a method and a path
 * @param jobs whether the token may do what only a job's owner and operators may do
 */
public record Permissions(BiPredicate<String, String> routes, Predicate<JobView> jobs) {
    public static final Permissions NONE = new Permissions((method, path) -> false, job -> false);

    /** @param path a path without a query */
    public boolean allows(String method, String path) {
        return routes.test(method, path);
    }

    /** Returns the permissions for the requests that change or download a job. */
    public Permissions toControl(JobView job) {
        return jobs.test(job) ? this : NONE;
    }

    public Permissions without(Set<String> refusedPaths) {
        return new Permissions(routes.and((method, path) -> !refusedPaths.contains(path)), jobs);
    }
}
