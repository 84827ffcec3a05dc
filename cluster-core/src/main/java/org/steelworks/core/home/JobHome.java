package org.steelworks.core.home;

import java.util.List;
import java.util.stream.Stream;

/**
 * What a job's record says about the folder of its cluster. Journals and witnesses store it, so fields may only be added.
 *
 * @param base the place to which the paths in the job's record refer
 * @param earlier the places to which the files in the job's folder may still refer
 * @param acceptedBy the {@link ClusterHome#id} that accepted the job, or empty for a job of an earlier release
 * @param adopted whether the job's folder already had steps when the job was submitted
 */
public record JobHome(HomePaths base, List<HomePaths> earlier, String acceptedBy, boolean adopted) {
    public JobHome {
        earlier = List.copyOf(earlier);
    }

    /** @param inferred the result of {@link EarlierHomes#infer} */
    public static JobHome ofEarlierRelease(HomePaths present, List<HomePaths> inferred) {
        return new JobHome(present, inferred, "", false);
    }

    public JobHome movedTo(HomePaths present) {
        return new JobHome(
                present,
                Stream.concat(Stream.of(base), earlier.stream())
                        .filter(place -> !place.equals(present))
                        .distinct()
                        .toList(),
                acceptedBy,
                adopted);
    }
}
