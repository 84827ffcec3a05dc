package org.steelworks.ops.run.identity;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.steelworks.ops.run.identity.InputRule.Finding;
import org.steelworks.ops.run.identity.InputRule.Verdict;
import org.steelworks.ops.run.identity.InputRule.Version;

/**
 * Collects and names what differs between resumed work and its record. Each kind of folder reads its own record, and
 * presents inputs as {@link Version}s and settings as named values. Use one instance per check, on one thread.
 */
public final class ResumeChanges {
    private final List<Finding> inputs = new ArrayList<>();

    /** Describes each setting whose value differs, or that only one side has. */
    public static List<String> ofSettings(Map<String, ?> recorded, Map<String, ?> current) {
        Set<String> names = new LinkedHashSet<>(recorded.keySet());
        names.addAll(current.keySet());
        return names.stream()
                .filter(name -> !Objects.equals(recorded.get(name), current.get(name)))
                .map(name -> name + " was " + Objects.toString(recorded.get(name), "not set") + " and is now "
                        + Objects.toString(current.get(name), "not set"))
                .toList();
    }

    /** Compares an input by {@link ContentDigests#compare}, and keeps the result if it has changed. */
    public void compare(String name, Version recorded, String location, Function<String, Optional<String>> digest) {
        add(ContentDigests.compare(name, recorded, location, digest));
    }

    /** Keeps the finding if its input has changed. */
    public void add(Finding finding) {
        if (finding.verdict() != Verdict.SAME) {
            inputs.add(finding);
        }
    }

    /** Returns the inputs that have changed, in the order of their comparison. */
    public List<Finding> inputs() {
        return List.copyOf(inputs);
    }

    /** Describes the inputs that are other ones than the work began with. */
    public List<String> otherInputs() {
        return inputs.stream()
                .filter(Finding::isOtherInput)
                .map(Finding::describe)
                .toList();
    }

    /**
     * Refuses {@link #otherInputs}, and returns the remaining changes, which need a warning.
     *
     * @param refusal makes the message of the {@code IllegalArgumentException} from the inputs' descriptions
     */
    public List<Finding> refuseOtherInputs(UnaryOperator<String> refusal) {
        List<String> others = otherInputs();
        if (!others.isEmpty()) {
            throw new IllegalArgumentException(refusal.apply(String.join("; ", others)));
        }
        return inputs();
    }
}
