package org.steelworks.core.job;

/**
 * Whose token a job was submitted with, and what that token may have at once.
 *
 * @param name of the token
 * @param jobs that have not ended, where a pipeline counts as one; 0: any number
 * @param workers of all its runs together; 0: any number
 * @param token the token's id, which unlike its name is never reused; null in jobs of earlier versions
 * @param confined whether the token's role is below admin, so that its jobs run without the node's hub token; false in jobs of
 *     earlier versions
 */
public record JobOwner(String name, int jobs, int workers, String token, boolean confined) {
    /** A name with its limits, not bound to a token. */
    public JobOwner(String name, int jobs, int workers) {
        this(name, jobs, workers, null, false);
    }

    /** The same for the stages of a pipeline, which counts itself. */
    public JobOwner ofStages() {
        return new JobOwner(name, 0, workers, token, confined);
    }

    /** Whether this token submitted a job. Jobs of earlier versions recorded only the token's name. */
    public boolean owns(JobView job) {
        JobOwner other = job.owner();
        return other != null && (other.token == null ? other.name.equals(name) : other.token.equals(token));
    }

    /** Whether there is an owner, and it is confined. */
    public static boolean confines(JobOwner owner) {
        return owner != null && owner.confined;
    }
}
