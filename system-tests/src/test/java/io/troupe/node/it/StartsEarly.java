package io.troupe.node.it;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Order;

/**
 * Starts a test class before the others. A class that runs or waits for minutes would otherwise be
 * the only one left at the end, with the processors idle.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Order(0)
@interface StartsEarly {}
