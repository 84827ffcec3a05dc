package org.steelworks.core.simulation.invariant;

import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.job.JobView;
import org.steelworks.core.simulation.SimJob;
import org.steelworks.core.simulation.SimUser;

/** A run records steps only while the scheduler lists its job. */
final class NoRunWorksWithoutAJob implements Invariant {
    private final Set<SimJob> unlisted = new HashSet<>();

    @Override
    public void onListed(SimJob job, SimUser.Acknowledged known, @Nullable JobView view) {
        if (view == null) {
            unlisted.add(job);
        } else {
            unlisted.remove(job);
        }
    }

    @Override
    public void onAppending(SimJob job, long step) {
        require(!unlisted.contains(job), () -> job.id + " records step " + step + ", and is not listed");
    }
}
