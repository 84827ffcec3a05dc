package org.steelworks.ops.transfer.standby;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.steelworks.core.id.JobId;
import org.steelworks.core.io.Disk;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.ReasonCode;

/** Deletes this control node's copy of a job that was deleted with its files. Spawn it on the blocking dispatcher. */
public final class DeletedCopies {
    private DeletedCopies() {}

    public static Behavior<JobView> create(Path jobsDir) {
        return Behaviors.setup(context -> {
            context.getSystem().receptionist().tell(Receptionist.register(JobScheduler.WATCHERS, context.getSelf()));
            // The last view of a job has no folder.
            Set<JobId> inDefaultFolder = new HashSet<>();
            return Behaviors.receiveMessage(job -> {
                Path copy = jobsDir.resolve(job.id().value());
                if (job.dir().equals(copy.toString())) {
                    inDefaultFolder.add(job.id());
                } else if (inDefaultFolder.remove(job.id()) && job.cause().is(ReasonCode.FILES_DELETED)) {
                    try {
                        Disk.delete(copy);
                    } catch (IOException e) {
                        context.getLog()
                                .warn("The copy {} of a deleted job stays; delete it by hand: {}", copy, e.toString());
                    }
                }
                return Behaviors.same();
            });
        });
    }
}
