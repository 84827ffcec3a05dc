package org.steelworks.ops.node.access;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/** Resolves symbolic links. Unlike {@link Path#toRealPath}, the result does not depend on whether the target exists. */
final class Links {
    /** Linux's limit on the number of symbolic links followed in one path. */
    private static final int MAX_LINKS = 40;

    private Links() {}

    /** Resolves an absolute path. Returns empty if its links form a loop or cannot be read. */
    static Optional<Path> resolve(Path path) {
        Deque<Path> remaining = new ArrayDeque<>();
        path.forEach(remaining::add);
        Path resolved = path.getRoot();
        int links = 0;
        while (!remaining.isEmpty()) {
            Path next = resolved.resolve(remaining.pop()).normalize();
            if (!Files.isSymbolicLink(next)) {
                resolved = next;
            } else if (++links > MAX_LINKS) {
                return Optional.empty();
            } else {
                Path target;
                try {
                    target = Files.readSymbolicLink(next);
                } catch (IOException e) {
                    return Optional.empty();
                }
                for (int i = target.getNameCount() - 1; i >= 0; i--) {
                    remaining.push(target.getName(i));
                }
                resolved = target.isAbsolute() ? target.getRoot() : resolved;
            }
        }
        return Optional.of(resolved);
    }
}
