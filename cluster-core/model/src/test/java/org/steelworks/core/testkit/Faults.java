package org.steelworks.core.testkit;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Lists the faults that a test injects, by row number in docs/internals/fault-tests.md. {@code steel test --fault N}
 * finds the test by this annotation, which must be on one line.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
public @interface Faults {
    int[] value();
}
