package io.troupe.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class TestConditionPollerTest {

  @Test
  void pollsUntilConditionHolds() {
    AtomicInteger polls = new AtomicInteger();

    TestConditionPoller.holds(
        "three looks", Duration.ofSeconds(10), () -> polls.incrementAndGet() == 3);

    assertThat(polls).hasValue(3);
  }

  @Test
  void failureNamesConditionAndCause() {
    assertThatThrownBy(
            () ->
                TestConditionPoller.holds(
                    "the file is there",
                    Duration.ofMillis(20),
                    () -> {
                      throw new IOException("no such file");
                    }))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("the file is there")
        .hasRootCauseMessage("no such file");
  }
}
