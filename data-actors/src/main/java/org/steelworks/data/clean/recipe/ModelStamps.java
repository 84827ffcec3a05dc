package org.steelworks.data.clean.recipe;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Records the metadata of each model file before an operator loads it, to detect changes during loading. */
final class ModelStamps {
    private final Map<Path, ReadModel.Stamp> stamps = new LinkedHashMap<>();

    /** @throws IllegalArgumentException if the file's metadata cannot be read */
    void add(Path model) {
        try {
            if (!stamps.containsKey(model)) {
                stamps.put(model, ReadModel.Stamp.of(model));
            }
        } catch (IOException e) {
            throw new IllegalArgumentException(model + " cannot be read: " + e.getMessage(), e);
        }
    }

    /** Hashes the files in operator order. See {@link ReadModel#read}. */
    List<ReadModel> read() throws IOException {
        List<ReadModel> files = new ArrayList<>();
        for (Map.Entry<Path, ReadModel.Stamp> model : stamps.entrySet()) {
            files.add(ReadModel.read(model.getKey(), model.getValue()));
        }
        return files;
    }
}
