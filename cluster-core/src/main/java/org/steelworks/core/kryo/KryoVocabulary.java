package org.steelworks.core.kryo;

import java.util.List;

/**
 * The wire classes of one module, discovered by {@link java.util.ServiceLoader}. The n-th class permanently has the ID
 * {@code firstId + n}. Only append classes. Never move or remove one, even if it is no longer sent.
 */
public interface KryoVocabulary {
    /** Id of the first class, at least {@link KryoRegistry#FIRST_ID}; ranges of vocabularies must not overlap. */
    int firstId();

    /** Records and enums, in order of id. */
    List<Class<?>> classes();
}
