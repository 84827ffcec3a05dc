package org.steelworks.core.aeron;

import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Decides whether an existing Aeron media driver folder is stale and may be removed. */
final class DriverFolderRule {
    /** A driver writes its heartbeat every second. */
    static final long HEARTBEAT_TIMEOUT_MS = 3_000;

    private static final Pattern NAME = Pattern.compile("steel-(\\d{1,10})-([a-z0-9-]{1,64})-(\\d{1,10})-(\\d{1,19})");

    private DriverFolderRule() {}

    /**
     * The parts of a driver folder's name.
     *
     * @param start the owning process's start time, see {@link ProcessStart}
     */
    record FolderName(long uid, String node, long pid, long start) {
        @Override
        public String toString() {
            return "steel-" + uid + "-" + node + "-" + pid + "-" + start;
        }

        /** Returns null if this is not the name of a Steelworks driver folder. */
        static FolderName parse(String folder) {
            Matcher matcher = NAME.matcher(folder);
            if (!matcher.matches()) {
                return null;
            }
            return new FolderName(
                    Long.parseLong(matcher.group(1)),
                    matcher.group(2),
                    Long.parseLong(matcher.group(3)),
                    Long.parseLong(matcher.group(4)));
        }
    }

    /** @param reason the explanation for the log */
    record Decision(boolean remove, String reason) {}

    /**
     * Evidence of whether a folder is in use.
     *
     * @param start the start time of the process with the folder's pid, or empty if there is none
     * @param visible whether the folder was created in this process's pid namespace
     * @param freshHeartbeat whether the folder's driver was alive within {@link #HEARTBEAT_TIMEOUT_MS}
     */
    record Evidence(OptionalLong start, boolean visible, boolean freshHeartbeat) {}

    /** @param ownUid this process's user ID */
    static Decision decide(FolderName name, long ownUid, Evidence evidence) {
        if (name.uid() != ownUid) {
            return new Decision(false, "it belongs to user " + name.uid() + ", this process to " + ownUid);
        }
        if (!evidence.visible()) {
            return evidence.freshHeartbeat()
                    ? new Decision(false, "a driver of another container is alive in it")
                    : new Decision(true, "the driver of another container in it has stopped");
        }
        OptionalLong processStartTime = evidence.start();
        if (processStartTime.isPresent() && processStartTime.getAsLong() == name.start()) {
            return new Decision(false, "process " + name.pid() + " of node " + name.node() + " is alive");
        }
        String processStatus = processStartTime.isPresent() ? " is another process now" : " is gone";
        return new Decision(true, "process " + name.pid() + " of node " + name.node() + processStatus);
    }
}
