package io.troupe.testkit;

import java.lang.annotation.ElementType;
import java.lang.annotation.Repeatable;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/** Skips a test, or all tests of a class, on a machine that lacks one of the prerequisites. */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Repeatable(RequiresTestPrerequisite.All.class)
@ExtendWith(TestPrerequisiteCondition.class)
public @interface RequiresTestPrerequisite {
  TestPrerequisite[] value();

  /** Holds several of these annotations. */
  @Target({ElementType.TYPE, ElementType.METHOD})
  @Retention(RetentionPolicy.RUNTIME)
  @ExtendWith(TestPrerequisiteCondition.class)
  @interface All {
    RequiresTestPrerequisite[] value();
  }
}
