package org.steelworks.core.io;

import java.util.Map;

/** The access tokens in a node's environment, which programs of a confined job must not inherit. */
public final class NodeTokens {
    private static final String CONFINED = "STEELWORKS_CONFINED";

    private NodeTokens() {}

    /**
     * Returns whether this process works for a confined job. Such a process keeps the S3 credentials to download the job's
     * inputs, and must not pass them to the job's programs.
     */
    public static boolean isProcessConfined() {
        return System.getenv(CONFINED) != null;
    }

    /** Removes the hub, cluster and MLflow credentials from the environment of a process that is about to start. */
    public static void removeFrom(Map<String, String> environment) {
        removeHubToken(environment);
        environment.remove("STEEL_TOKEN");
        environment.keySet().removeIf(name -> name.startsWith("MLFLOW_TRACKING_"));
        environment.put(CONFINED, "1");
    }

    /** Changes an environment so that hub clients find no token in it, and do not open the token file. */
    public static void removeHubToken(Map<String, String> environment) {
        environment.remove("HF_TOKEN");
        environment.remove("HUGGING_FACE_HUB_TOKEN");
        environment.put("HF_TOKEN_PATH", "/dev/null");
    }
}
