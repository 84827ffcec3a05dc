package org.steelworks.ops.cli.console;

import java.io.FileNotFoundException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.data.clean.flow.PrepareFailure;
import org.steelworks.data.clean.recipe.OperatorRecipeException;
import org.steelworks.eval.run.EvalStopped;
import org.steelworks.gpu.model.ComputeCancelled;
import org.steelworks.gpu.tensor.DeviceFault;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.ops.lab.bench.BenchFailure;
import org.steelworks.ops.node.process.ProcessLimits;
import org.steelworks.ops.node.wiring.NodeFailure;

/**
 * Maps an exception to a user-facing message and an exit code.
 *
 * @param exitCode one of the constants of {@link CommandFailure}
 * @param text what failed, where, why, and how to fix it
 */
public record FailureMessage(int exitCode, String text) {

    public static FailureMessage of(Throwable failure) {
        if (failure instanceof CommandFailure known) {
            return new FailureMessage(known.exitCode(), known.getMessage());
        }
        if (failure instanceof RecipeException || failure instanceof OperatorRecipeException) {
            return new FailureMessage(CommandFailure.USAGE, failure.getMessage());
        }
        if (failure instanceof EvalStopped || failure instanceof ComputeCancelled) {
            return new FailureMessage(CommandFailure.INTERRUPTED, failure.getMessage());
        }
        if (failure instanceof FileSystemException file
                && ProcessLimits.advice(file).isEmpty()) {
            return ofFile(file);
        }
        if (failure instanceof FileNotFoundException) {
            return new FailureMessage(CommandFailure.NOT_FOUND, failure.getMessage());
        }
        if (failure instanceof PrepareFailure
                || failure instanceof FormatException
                || failure instanceof DeviceMissingException
                || failure instanceof RewardFailed
                || failure instanceof NodeFailure
                || failure instanceof BenchFailure) {
            return new FailureMessage(CommandFailure.FAILED, failure.getMessage());
        }
        String advice = DeviceFault.of(failure).map(DeviceFault::advice).orElseGet(() -> ProcessLimits.advice(failure));
        return advice.isEmpty() ? ofOthers(failure) : new FailureMessage(CommandFailure.FAILED, advice);
    }

    private static FailureMessage ofFile(FileSystemException failure) {
        String text = failure.getMessage();
        // our own messages have the form "path: explanation", while the JDK's contain only the path
        boolean pathOnly = text == null || !text.contains(": ");
        if (failure instanceof NoSuchFileException || failure instanceof NotDirectoryException) {
            return new FailureMessage(
                    CommandFailure.NOT_FOUND,
                    pathOnly ? text + ": there is no such file or folder; check the path" : text);
        }
        if (failure instanceof FileAlreadyExistsException) {
            return new FailureMessage(
                    CommandFailure.USAGE, pathOnly ? text + ": already exists; give another name or remove it" : text);
        }
        if (failure instanceof AccessDeniedException) {
            return new FailureMessage(
                    CommandFailure.FAILED,
                    pathOnly ? text + ": this user may not read or write it; check its owner and permissions" : text);
        }
        return new FailureMessage(CommandFailure.FAILED, text);
    }

    private static FailureMessage ofOthers(Throwable failure) {
        boolean wrapper = failure instanceof CompletionException
                || failure instanceof ExecutionException
                || (failure instanceof java.io.UncheckedIOException && onlyRepeatsCause(failure));
        if (wrapper && failure.getCause() != null) {
            return of(failure.getCause());
        }
        if (failure instanceof CharacterCodingException) {
            return new FailureMessage(CommandFailure.FAILED, "the input is not valid UTF-8: save it as UTF-8");
        }
        if (failure instanceof IllegalArgumentException && failure.getMessage() != null) {
            return new FailureMessage(CommandFailure.USAGE, failure.getMessage());
        }
        if (failure instanceof OutOfMemoryError) {
            return new FailureMessage(
                    CommandFailure.FAILED,
                    "there is not enough memory (" + failure.getMessage()
                            + "): use a smaller model, fewer or shorter sequences, or a machine with more memory");
        }
        if (failure instanceof java.io.IOException && failure.getMessage() != null) {
            return new FailureMessage(CommandFailure.FAILED, failure.getMessage());
        }
        return new FailureMessage(
                CommandFailure.FAILED,
                "an unexpected error: " + failure + "; run the command again with --debug and report what it prints");
    }

    /** Whether the message only repeats the cause. */
    private static boolean onlyRepeatsCause(Throwable failure) {
        return failure.getCause() != null && String.valueOf(failure.getCause()).equals(failure.getMessage());
    }
}
