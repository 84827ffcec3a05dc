package org.steelworks.data.clean.recipe;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Records the metadata of each model file before an operator loads it, to detect changes during loading. */
final class ModelStamps {
    private final Map<Path, LoadedModelFile.Stamp> stamps = new LinkedHashMap<>();

    /** @throws IllegalArgumentException if the file's metadata cannot be read */
    void add(Path model) {
        try {
            if (!stamps.containsKey(model)) {
                stamps.put(model, LoadedModelFile.Stamp.of(model));
            }
        } catch (IOException e) {
            throw new IllegalArgumentException(model + " cannot be read: " + e.getMessage(), e);
        }
    }

    /** Hashes the files in operator order. See {@link LoadedModelFile#read}. */
    List<LoadedModelFile> read() throws IOException {
        List<LoadedModelFile> files = new ArrayList<>();
        for (Map.Entry<Path, LoadedModelFile.Stamp> model : stamps.entrySet()) {
            files.add(LoadedModelFile.read(model.getKey(), model.getValue()));
        }
        return files;
    }
}
