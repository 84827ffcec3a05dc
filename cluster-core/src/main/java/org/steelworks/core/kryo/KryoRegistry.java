package org.steelworks.core.kryo;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;

/**
 * Maps classes to wire IDs. IDs below {@link #FIRST_ID} are reserved for Kryo's primitives and the JDK types that
 * {@link WireKryo} registers. Two processes are compatible if their entries agree. Immutable.
 */
public final class KryoRegistry {
    /** The first wire ID available to Steelworks classes. */
    public static final int FIRST_ID = 64;

    private static final int LAST_ID = 100_000;

    private final List<Entry> entries;

    private KryoRegistry(List<Entry> entries) {
        this.entries = List.copyOf(entries);
    }

    /**
     * A registered class.
     *
     * @param id the wire ID, which must never change
     * @param type a record or an enum
     */
    public record Entry(int id, Class<?> type) {}

    /** Creates a registry from every {@link KryoVocabulary} on the class path. */
    public static KryoRegistry standard() {
        List<KryoVocabulary> vocabularies = new ArrayList<>();
        ServiceLoader.load(KryoVocabulary.class, KryoRegistry.class.getClassLoader())
                .forEach(vocabularies::add);
        return of(vocabularies);
    }

    /**
     * Creates a registry of the classes in {@code vocabularies}.
     *
     * @throws IllegalArgumentException if an ID or a class appears twice, or a class is neither a record nor an enum
     */
    public static KryoRegistry of(List<? extends KryoVocabulary> vocabularies) {
        List<Entry> entries = new ArrayList<>();
        for (KryoVocabulary vocabulary : vocabularies) {
            int id = vocabulary.firstId();
            for (Class<?> type : vocabulary.classes()) {
                entries.add(new Entry(id++, type));
            }
        }
        entries.sort(Comparator.comparingInt(Entry::id));
        check(entries);
        return new KryoRegistry(entries);
    }

    /** Returns the entries, sorted by ID. */
    public List<Entry> entries() {
        return entries;
    }

    private static void check(List<Entry> entries) {
        Map<Integer, Class<?>> byId = new HashMap<>();
        Map<Class<?>, Integer> byType = new HashMap<>();
        for (Entry entry : entries) {
            if (entry.id() < FIRST_ID || entry.id() > LAST_ID) {
                throw new IllegalArgumentException(entry.type().getName() + " has wire id " + entry.id()
                        + "; ids go from " + FIRST_ID + " to " + LAST_ID);
            }
            if (!entry.type().isRecord() && !entry.type().isEnum()) {
                throw new IllegalArgumentException(
                        entry.type().getName() + " cannot be serialized: make it a record or an enum");
            }
            Class<?> other = byId.put(entry.id(), entry.type());
            if (other != null) {
                throw new IllegalArgumentException("wire id " + entry.id() + " is taken by " + other.getName()
                        + " and by " + entry.type().getName() + ": give one vocabulary another first id");
            }
            Integer otherId = byType.put(entry.type(), entry.id());
            if (otherId != null) {
                throw new IllegalArgumentException(
                        entry.type().getName() + " has two wire ids, " + otherId + " and " + entry.id());
            }
        }
    }
}
