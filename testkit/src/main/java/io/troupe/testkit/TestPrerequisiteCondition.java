package io.troupe.testkit;

import static org.junit.platform.commons.support.AnnotationSupport.findRepeatableAnnotations;

import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Evaluates {@link RequiresTestPrerequisite}. The module that sets {@code troupe.test.summary},
 * which is the last one to finish, also prints one line that says how to run the tests skipped in
 * any module.
 */
final class TestPrerequisiteCondition implements ExecutionCondition {
  /** JUnit closes it after the last test. */
  private static final class Summary implements AutoCloseable {
    @Override
    public void close() {
      List<TestPrerequisite> missing = TestPrerequisite.missing(TestPrerequisite.values());
      if (!missing.isEmpty()) {
        System.out.println(
            "Some tests were skipped. To run them: " + TestPrerequisite.remedy(missing));
      }
    }
  }

  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    if (Boolean.getBoolean("troupe.test.summary")) {
      context
          .getRoot()
          .getStore(ExtensionContext.Namespace.GLOBAL)
          .getOrComputeIfAbsent(Summary.class, key -> new Summary());
    }
    List<TestPrerequisite> missing =
        TestPrerequisite.missing(
            findRepeatableAnnotations(context.getElement(), RequiresTestPrerequisite.class).stream()
                .flatMap(requires -> Arrays.stream(requires.value()))
                .toArray(TestPrerequisite[]::new));
    return missing.isEmpty()
        ? ConditionEvaluationResult.enabled("the machine has all prerequisites")
        : ConditionEvaluationResult.disabled(TestPrerequisite.remedy(missing));
  }
}
