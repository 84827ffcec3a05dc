package org.steelworks.data.read.input;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Several splits of a data set fit one purpose, so the user has to choose. */
public final class SeveralSplits extends IOException {
    private static final long serialVersionUID = 1;

    private final String reason;
    private final String firstName;

    SeveralSplits(Path folder, List<String> names, Path firstFile) {
        super(folder + ": " + reason(names) + "; name the files of one, such as " + DisplayName.of(firstFile));
        this.reason = reason(names);
        this.firstName = names.get(0);
    }

    private static String reason(List<String> names) {
        return "the data set has " + names.size() + " splits that could be meant (" + DatasetListing.abbreviate(names)
                + ")";
    }

    String reason() {
        return reason;
    }

    String firstName() {
        return firstName;
    }
}
