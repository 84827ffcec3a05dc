package org.steelworks.data.clean.actor;

import java.util.List;
import org.steelworks.core.kryo.KryoVocabulary;
import org.steelworks.data.clean.duplicates.SearchStage;
import org.steelworks.data.clean.duplicates.SearchTask;
import org.steelworks.data.clean.recipe.Decontamination;
import org.steelworks.data.clean.recipe.RecipeText;
import org.steelworks.data.read.Container;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.unit.OperatorTally;
import org.steelworks.data.read.unit.UnitTally;
import org.steelworks.text.encoding.Encoding;

/** Kryo IDs of the messages between a preprocessing coordinator and the data nodes. */
public final class UnitVocabulary implements KryoVocabulary {
    private static final int FIRST = 768;

    @Override
    public int firstId() {
        return FIRST;
    }

    @Override
    public List<Class<?>> classes() {
        return List.of(
                UnitHost.Do.class,
                UnitOrder.class,
                UnitOrder.Rules.class,
                UnitOrder.Piece.class,
                RecipeText.class,
                ReadingRules.class,
                RawFormat.class,
                Container.class,
                UnitReport.Read.class,
                UnitReport.Done.class,
                UnitReport.Failed.class,
                UnitReport.Returned.class,
                UnitReport.Why.class,
                UnitTally.class,
                OperatorTally.class,
                Encoding.class,
                SearchTask.class,
                SearchStage.class,
                SearchStage.Step.class,
                Decontamination.class);
    }
}
