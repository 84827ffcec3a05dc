package org.steelworks.ops.run.files;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/** What waits until other control nodes have the files of a run as they were then. Owned by the thread of these files. */
final class CopyGate {
    private record Waiting(long change, boolean all, Runnable then) {}

    private final Copies copies;
    private final Deque<Waiting> waiting = new ArrayDeque<>();

    CopyGate(Copies copies) {
        this.copies = copies;
    }

    /** Runs it once the files as they are now are copied, at once where nobody copies them. */
    void copied(boolean all, Runnable then) {
        waiting.add(new Waiting(copies.changed(), all, then));
        look();
    }

    /** Runs what has waited long enough, in order. */
    void look() {
        List<Waiting> due = new ArrayList<>();
        waiting.removeIf(each -> copies.have(each.change(), each.all()) && due.add(each));
        due.forEach(each -> each.then().run());
    }
}
