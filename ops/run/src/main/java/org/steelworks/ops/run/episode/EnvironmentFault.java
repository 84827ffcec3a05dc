package org.steelworks.ops.run.episode;

import org.steelworks.core.io.ChildProcess;
import org.steelworks.data.finetune.row.InputReport;

/** Ends one attempt at a batch of episodes. The message continues a sentence whose subject is the environment. */
final class EnvironmentFault extends RuntimeException {
    private static final long serialVersionUID = 1L;

    enum Kind {
        /** No connection could be opened. */
        UNREACHABLE,
        /** The address, the credentials or a certificate seem wrong. A proxy may also cause that during a restart. */
        REFUSED,
        /** The server has no free session. */
        FULL,
        /** A connection was lost, or the server reported an error. */
        BROKEN,
        /** The server did not answer. It may keep the sessions that hang. */
        SILENT,
        /** Another attempt would end the same way. The message says what to do. */
        UNUSABLE
    }

    private final Kind kind;
    private final int capacity;

    EnvironmentFault(Kind kind, String problem) {
        this(kind, problem, 0);
    }

    private EnvironmentFault(Kind kind, String problem, int capacity) {
        super(problem);
        this.kind = kind;
        this.capacity = capacity;
    }

    /** @param capacity 0 if the server did not state it */
    static EnvironmentFault full(int capacity) {
        return new EnvironmentFault(Kind.FULL, "is full", capacity);
    }

    /** The fault for a message that is not part of OpenEnv's protocol. */
    static EnvironmentFault foreign(String what) {
        return new EnvironmentFault(
                Kind.UNUSABLE, "sent " + what + "; check that the URL is that of an OpenEnv server");
    }

    /** Shortens a server's text, and makes it safe for a terminal. */
    static String quote(String text) {
        return InputReport.escapeControlCharacters(ChildProcess.truncate(text));
    }

    Kind kind() {
        return kind;
    }

    /** The maximum number of sessions of a full server, or 0 if it is unknown. */
    int capacity() {
        return capacity;
    }

    String problem() {
        return String.valueOf(getMessage());
    }
}
