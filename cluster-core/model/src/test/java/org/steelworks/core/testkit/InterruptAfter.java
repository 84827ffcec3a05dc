package org.steelworks.core.testkit;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/** Interrupts and fails a test that exceeds a timeout. The failure includes a thread dump for diagnosing the hang. */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(InterruptAfterExtension.class)
public @interface InterruptAfter {
    /** The timeout of each test method, in seconds. */
    int value();
}
