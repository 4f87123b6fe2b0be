package io.troupe.actors.policy;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks the subinterface of {@link Policy} that the policies of one kind implement. Not for use in
 * plug-ins.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface PolicyInterface {
  PolicyKind value();
}
