package org.steelworks.core.job;

/**
 * The API token that submitted a job, and its quotas.
 *
 * @param name the token's name
 * @param jobs the maximum number of unfinished jobs, or 0 for no limit. A pipeline counts as one
 * @param workers the maximum number of workers over all its runs, or 0 for no limit
 * @param token the token's ID, which unlike its name is never reused. Null in jobs submitted by older versions
 * @param confined whether the token's role is below admin, so that its jobs run without the node's hub token. False in
 *     jobs submitted by older versions
 * @param timeLimitSeconds the highest time limit of a job, which a job without one gets too, or 0 for none
 */
public record JobOwner(String name, int jobs, int workers, String token, boolean confined, long timeLimitSeconds) {
    /** Creates an owner whose jobs need no time limit. */
    public JobOwner(String name, int jobs, int workers, String token, boolean confined) {
        this(name, jobs, workers, token, confined, 0);
    }

    /** Creates an owner that has quotas but no token ID. */
    public JobOwner(String name, int jobs, int workers) {
        this(name, jobs, workers, null, false);
    }

    /**
     * Returns the owner for a pipeline's stages. It has no job quota and no time limit, because the pipeline itself is
     * already counted.
     */
    public JobOwner forPipelineStages() {
        return new JobOwner(name, 0, workers, token, confined);
    }

    /** Whether this token submitted a job. Jobs of earlier versions recorded only the token's name. */
    public boolean owns(JobView job) {
        return isSameToken(job.owner());
    }

    /** @param other a job's owner, or null */
    public boolean isSameToken(JobOwner other) {
        return other != null && (other.token == null ? other.name.equals(name) : other.token.equals(token));
    }

    /** Returns whether {@code owner} is non-null and has a role below admin. */
    public static boolean isConfined(JobOwner owner) {
        return owner != null && owner.confined;
    }
}
