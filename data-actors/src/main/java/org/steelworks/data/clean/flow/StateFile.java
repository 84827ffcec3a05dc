package org.steelworks.data.clean.flow;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import org.steelworks.data.read.unit.UnitFolder;
import org.steelworks.data.read.unit.UnitStore;

/** A JSON file in the units' folder that holds the state from which a step resumes. It is replaced atomically. */
record StateFile<T>(UnitFolder folder, String name, Class<T> type) {

    Optional<T> read() throws IOException {
        Path file = folder.folder().resolve(name);
        try {
            return Optional.of(JSON.readValue(Files.readAllBytes(file), type));
        } catch (NoSuchFileException notWrittenYet) {
            return Optional.empty();
        } catch (JsonProcessingException e) {
            throw damaged(folder, file + " is damaged (" + e.getOriginalMessage() + ")");
        }
    }

    void write(T value, UnitStore store) throws IOException {
        Path tempFile = folder.folder().resolve(name + ".aside");
        try (OutputStream out = store.create(tempFile)) {
            out.write(JSON.writeValueAsBytes(value));
        }
        store.publish(tempFile, folder.folder().resolve(name));
    }

    /** Creates the exception for corrupt state that the job cannot resume from. */
    static PrepareFailure damaged(UnitFolder folder, String cause) {
        return new PrepareFailure(cause + "; remove the folder " + folder.folder() + " to clean everything again");
    }
}
