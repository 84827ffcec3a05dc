package org.steelworks.data.clean.recipe;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.steelworks.data.clean.Filter;
import org.steelworks.data.clean.Mapper;
import org.steelworks.data.clean.Operator;
import org.steelworks.data.clean.filter.ProseOnlyFilter;
import org.steelworks.data.clean.map.ProseOnlyMapper;

/** A registered operator: its name, parameters and factory. */
public final class OperatorEntry {
    static final String PROSE_ONLY = "prose_only";

    private final String name;
    private final List<OperatorParameter> parameters;
    private final Function<Arguments, Operator> factory;

    OperatorEntry(String name, List<OperatorParameter> parameters, Function<Arguments, Operator> factory) {
        this.name = name;
        this.parameters = List.copyOf(parameters);
        this.factory = factory;
    }

    public String name() {
        return name;
    }

    public List<OperatorParameter> parameters() {
        return parameters;
    }

    /**
     * Returns a copy with an added {@code prose_only} parameter, which makes the operator skip code, formulas and
     * tables.
     */
    OperatorEntry withProseOnly() {
        List<OperatorParameter> extendedParameters = new ArrayList<>(parameters);
        extendedParameters.add(
                OperatorParameter.flag(PROSE_ONLY, false, "Whether code, formulas and tables are left out."));
        return new OperatorEntry(name, extendedParameters, arguments -> {
            Operator operator = factory.apply(arguments);
            if (!arguments.getBoolean(PROSE_ONLY)) {
                return operator;
            }
            return operator instanceof Mapper mapper
                    ? new ProseOnlyMapper(mapper)
                    : new ProseOnlyFilter((Filter) operator);
        });
    }

    /**
     * Creates the operator.
     *
     * @param folder the base for relative paths
     * @param onModelUsed receives every model file that the operator uses
     * @param confined whether programs run without the node's credentials
     * @throws IllegalArgumentException if a value is not supported
     */
    Operator create(Map<String, Object> values, Path folder, Consumer<Path> onModelUsed, boolean confined) {
        return factory.apply(
                new Arguments(parameters, values, new ModelFolders(folder, System.getenv()), onModelUsed, confined));
    }
}
