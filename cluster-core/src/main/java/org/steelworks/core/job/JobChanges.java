package org.steelworks.core.job;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.stream.Stream;
import org.steelworks.core.job.JobAnswer.Cause;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.recipe.TemplateDefault;
import org.steelworks.core.recipe.WeightDefault;

/** Finds out what a change means that somebody asks for: reads its recipe, where it has one, and asks the rules. */
record JobChanges(JobSettings settings, RecipeReader recipes, Clock clock) {

    ChangeRule.Outcome decide(JobTable table, JobScheduler.Change change) {
        long now = clock.millis();
        try {
            if (change instanceof JobScheduler.Submit submit) {
                return submit(table, submit, now);
            } else if (change instanceof JobScheduler.Revise revise) {
                return revise(table, revise, now);
            }
        } catch (RecipeException e) {
            return ChangeRule.refuse(Cause.INVALID_RECIPE, e.getMessage(), "Correct the recipe and try again");
        }
        if (change instanceof JobScheduler.Recall recall) {
            return recall(table, recall.submit());
        } else if (change instanceof JobScheduler.Stop stop) {
            return ChangeRule.stop(table, stop, now);
        } else if (change instanceof JobScheduler.Resume resume) {
            return ChangeRule.resume(table, resume, now);
        } else if (change instanceof JobScheduler.Delete delete) {
            return ChangeRule.delete(table, delete, now);
        } else if (change instanceof JobScheduler.SetPriority priority) {
            return ChangeRule.priority(table, priority, now);
        }
        return ChangeRule.scale(table, (JobScheduler.Scale) change, now);
    }

    private ChangeRule.Outcome submit(JobTable table, JobScheduler.Submit submit, long now) {
        SubmitRule.Outcome outcome = SubmitRule.beforeRecipe(table, submit, settings);
        if (outcome == null) {
            Job before = table.all().stream()
                    .filter(job -> job.dir().equals(submit.dir()))
                    .reduce((earlier, later) -> later)
                    .orElse(null);
            Recipe recipe = recipe(submit, before);
            for (Job earlier : table.all()) {
                recipe = earlier.dir().equals(submit.dir()) ? resuming(recipe, earlier) : recipe;
            }
            // a run that is repeated in an emptied folder is a new run
            if (before != null && Files.exists(Path.of(before.dir(), Runs.RECIPE))) {
                recipe = withWeightsOf(before, recipe);
            }
            outcome = SubmitRule.withRecipe(table, submit, recipe, settings, table.fence(), now);
        }
        if (outcome instanceof SubmitRule.Refuse refused) {
            JobTable.Submission earlier = table.submission(submit.clientKey());
            return earlier != null && repeats(table.find(earlier.job()), submit)
                    ? new ChangeRule.Same(table.find(earlier.job()), null)
                    : new ChangeRule.Refuse(refused.answer());
        }
        if (outcome instanceof SubmitRule.Repeated repeated) {
            return new ChangeRule.Same(table.find(repeated.job()), null);
        }
        JobEvent.Submitted event = ((SubmitRule.New) outcome).event();
        return new ChangeRule.Change(Job.of(event, 0), event, null);
    }

    private ChangeRule.Outcome recall(JobTable table, JobScheduler.Submit submit) {
        JobTable.Submission earlier = table.submission(submit.clientKey());
        if (earlier == null) {
            return unknownKey(submit.clientKey());
        }
        Job job = table.find(earlier.job());
        // steel submit sends a resolved text, which can be compared with the job's as it is
        return SubmitRule.beforeRecipe(table, submit, settings) instanceof SubmitRule.Refuse refused
                        && !SubmitRule.repeats(job, submit, submit.recipe(), settings)
                ? new ChangeRule.Refuse(refused.answer())
                : new ChangeRule.Same(job, null);
    }

    private static ChangeRule.Outcome unknownKey(String key) {
        return ChangeRule.refuse(Cause.NOT_FOUND, "no job was submitted under the key '" + key + "'", "Submit it");
    }

    /** @param job whose run it continues, and whose commits of hub models it keeps; or null */
    private Recipe recipe(JobScheduler.Submit submit, Job job) {
        RecipeReader reader = job == null ? recipes : recipes.resuming(job.recipe(), Path.of(job.dir()));
        return reader.read(submit.recipe(), submit.recipeName(), Path.of(submit.folder()), Overrides.none());
    }

    /** A recipe without {@code data.template} takes that of the job whose run it continues. */
    private Recipe resuming(Recipe recipe, Job job) {
        return TemplateDefault.applies(recipe) ? TemplateDefault.ofRun(recipe, fixedKeys(job)) : recipe;
    }

    private Recipe withWeightsOf(Job job, Recipe recipe) {
        return WeightDefault.applies(recipe) ? WeightDefault.ofRun(recipe, fixedKeys(job)) : recipe;
    }

    private FixedRecipeKeys fixedKeys(Job job) {
        return recipes.fixedKeys(job.recipe(), "recipe of job " + job.id(), Path.of(job.dir()));
    }

    private boolean repeats(Job job, JobScheduler.Submit submit) {
        try {
            Recipe recipe = resuming(recipe(submit, job), job);
            return Stream.of(recipe, WeightDefault.ofEarlierVersions(recipe))
                    .anyMatch(form -> SubmitRule.repeats(job, submit, form.resolvedYaml(), settings));
        } catch (RecipeException notThatOfAJob) {
            return false;
        }
    }

    private ChangeRule.Outcome revise(JobTable table, JobScheduler.Revise revise, long now) {
        JobTable.Submission earlier = table.submission(revise.clientKey());
        if (earlier == null) {
            return unknownKey(revise.clientKey());
        }
        Job job = table.find(earlier.job());
        Path folder = Path.of(revise.folder());
        Recipe recipe =
                withWeightsOf(job, recipes.read(revise.recipe(), revise.recipeName(), folder, Overrides.none()));
        List<String> differences = recipes.fixedKeys(recipe.resolvedYaml(), revise.recipeName(), folder)
                .differences(recipes.fixedKeys(job.recipe(), "recipe of job " + job.id(), folder));
        return ReviseRule.decide(table, job, revise, recipe, differences, now);
    }
}
