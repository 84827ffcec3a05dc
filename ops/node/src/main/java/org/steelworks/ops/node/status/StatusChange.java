package org.steelworks.ops.node.status;

/**
 * One change of the cluster's status.
 *
 * @param id a sequence number. A client resumes a stream by sending the last id that it received.
 * @param subject the kind of item that changed
 * @param name the item's id or path, or empty for a whole list
 * @param value the new value, or null if the item was removed
 */
public record StatusChange(long id, Subject subject, String name, Object value) {
    /** The kinds of items that can change. */
    public enum Subject {
        WORKER("worker"),
        ACTOR("actor"),
        JOB("job"),
        MEMBERS("members"),
        EVENT("run-event"),
        /** The whole list of alerts. */
        ATTENTION("attention"),
        /** The client missed more changes than are retained, and must reload everything. */
        RESET("reset");

        private final String eventName;

        Subject(String eventName) {
            this.eventName = eventName;
        }

        /** The event name in a stream. */
        public String eventName() {
            return eventName;
        }
    }
}
