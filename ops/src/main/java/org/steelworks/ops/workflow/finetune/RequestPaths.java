package org.steelworks.ops.workflow.finetune;

import java.nio.file.Path;
import java.util.List;

/**
 * The parts of a {@link Request} that a resumed command may give differently, as they were when it was planned. Output
 * folders store this record as JSON.
 *
 * @param folder the output folder
 * @param teacher empty without distillation
 */
record RequestPaths(
        String folder,
        String model,
        List<String> data,
        List<String> validation,
        List<String> reward,
        List<String> settings,
        String teacher) {
    RequestPaths {
        // Earlier releases did not store it.
        teacher = teacher == null ? "" : teacher;
    }

    static RequestPaths of(Request request, Path folder) {
        return new RequestPaths(
                folder.toString(),
                request.model(),
                request.data().stream().map(Path::toString).toList(),
                request.validation().stream().map(Path::toString).toList(),
                request.reward(),
                request.settings(),
                request.teacher());
    }

    RequestPaths withSettings(List<String> others) {
        return new RequestPaths(folder, model, data, validation, reward, others, teacher);
    }

    /** Returns the request with these paths and settings in place of its own. */
    Request applyTo(Request request) {
        return new Request(
                model,
                data.stream().map(Path::of).toList(),
                validation.stream().map(Path::of).toList(),
                request.columns(),
                reward,
                request.method(),
                request.minutes(),
                settings,
                request.reading(),
                teacher);
    }
}
