package org.steelworks.core.testkit;

import java.lang.reflect.Method;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.platform.commons.support.AnnotationSupport;

/** The JUnit extension that implements {@link InterruptAfter}. */
final class InterruptAfterExtension implements InvocationInterceptor {
    @Override
    public void interceptTestMethod(
            Invocation<Void> invocation, ReflectiveInvocationContext<Method> method, ExtensionContext context)
            throws Throwable {
        runWithTimeout(invocation, timeoutSeconds(context));
    }

    @Override
    public void interceptTestTemplateMethod(
            Invocation<Void> invocation, ReflectiveInvocationContext<Method> method, ExtensionContext context)
            throws Throwable {
        runWithTimeout(invocation, timeoutSeconds(context));
    }

    private static int timeoutSeconds(ExtensionContext context) {
        return AnnotationSupport.findAnnotation(context.getRequiredTestMethod(), InterruptAfter.class)
                .or(() -> AnnotationSupport.findAnnotation(context.getRequiredTestClass(), InterruptAfter.class))
                .orElseThrow()
                .value();
    }

    private static void runWithTimeout(Invocation<Void> invocation, int seconds) throws Throwable {
        Thread test = Thread.currentThread();
        CountDownLatch ended = new CountDownLatch(1);
        AtomicReference<String> timeoutReport = new AtomicReference<>();
        Thread watchdog = new Thread(() -> interruptOnTimeout(ended, seconds, test, timeoutReport), "interrupt-after");
        watchdog.setDaemon(true);
        watchdog.start();
        try {
            invocation.proceed();
        } catch (Throwable failure) {
            if (timeoutReport.get() != null) {
                failure.addSuppressed(new AssertionError(timeoutReport.get()));
            }
            throw failure;
        } finally {
            ended.countDown();
        }
        if (timeoutReport.get() != null) {
            throw new AssertionError(timeoutReport.get());
        }
    }

    private static void interruptOnTimeout(
            CountDownLatch ended, int seconds, Thread test, AtomicReference<String> timeoutReport) {
        try {
            if (!ended.await(seconds, TimeUnit.SECONDS)) {
                timeoutReport.set("not done after " + seconds + " s; threads at that moment:\n" + threadDump());
                test.interrupt();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static String threadDump() {
        StringBuilder text = new StringBuilder();
        for (Map.Entry<Thread, StackTraceElement[]> entry :
                Thread.getAllStackTraces().entrySet()) {
            text.append(entry.getKey()).append('\n');
            for (StackTraceElement frame : entry.getValue()) {
                text.append("    ").append(frame).append('\n');
            }
        }
        return text.toString();
    }
}
