package org.steelworks.ops.jobs.machine;

import java.util.Map;
import org.steelworks.ops.jobs.hub.HubSettings;

/** The tokens in a node's environment, which programs of a confined job must not inherit. */
public final class NodeTokens {
    private NodeTokens() {}

    /** Removes the hub token and the cluster token from the environment of a process that is about to start. */
    public static void removeFrom(Map<String, String> environment) {
        HubSettings.removeToken(environment);
        environment.remove("STEEL_TOKEN");
    }
}
