package org.steelworks.core.job;

import java.util.List;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.steelworks.core.hub.HubDataUse;
import org.steelworks.core.hub.HubReference;

/**
 * A request to download hub models and data to this node and then start a run.
 *
 * @param models the pinned repositories
 * @param data the data that the run still has to read
 * @param step the step that the job has reached
 * @param replyTo receives the run's updates
 * @param runFactory creates the run's behaviour, which begins by reading the recipe
 * @param withoutHubToken whether the node's hub token must not be used
 */
public record DownloadRequest(
        List<HubReference> models,
        List<HubDataUse> data,
        long step,
        ActorRef<RunUpdate> replyTo,
        Supplier<Behavior<RunCommand>> runFactory,
        boolean withoutHubToken) {}
