package org.steelworks.ops.workflow.finetune;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.core.hub.DataPart;
import org.steelworks.core.hub.HubPart;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.ops.run.export.ModelExporter;
import org.steelworks.ops.run.report.TrialConsole;

/** Receives the messages of a fine-tuning, and does the downloads and replays that show their progress. */
public interface FinetuneConsole extends TrialConsole {
    /**
     * Reads a recipe and pins its hub names. Downloads no weights.
     *
     * @param run the folder of a run whose commits and defaults are kept, or null
     */
    Recipe readRecipe(Path file, List<String> overrides, Path run) throws IOException;

    /**
     * Downloads the inputs that are on the hub, and returns the local paths of all.
     *
     * @param out the folder that records the commits
     */
    List<Path> localData(List<Path> inputs, DataPart.Kind kind, Path out) throws IOException;

    /** Returns a folder with this part of a model, which may be on the hub. */
    Path localModel(Path model, HubPart part);

    /** Downloads the models and tokenizers that a recipe names. */
    void download(Recipe recipe);

    void downloadTokenizer(Recipe recipe);

    /** Returns the display for one export. */
    ModelExporter.Listener exportProgress();
}
