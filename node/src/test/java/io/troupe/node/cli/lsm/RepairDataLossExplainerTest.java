package io.troupe.node.cli.lsm;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.tool.Loss;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class RepairDataLossExplainerTest {
  private static Loss loss(String index, String from, String through) {
    return new Loss(
        "1.sst",
        0,
        1,
        index,
        Optional.of(from.getBytes(UTF_8)),
        Optional.of(through.getBytes(UTF_8)),
        0,
        0,
        "a section");
  }

  @Test
  void explainsEachConsequenceOnce() {
    assertThat(
            RepairDataLossExplainer.explain(
                List.of(
                    loss("osd.object", "a", "b"),
                    loss("osd.file", "a", "b"),
                    loss("state", "Directory", "Directory"))))
        .satisfiesExactly(
            content -> assertThat(content).contains("data", "EIO"),
            directory -> assertThat(directory).contains("all volumes"));
  }

  @Test
  void otherKeyRangesDoNotAffectTheDir() {
    assertThat(
            RepairDataLossExplainer.explain(
                List.of(loss("state", "E", "Z"), loss("users", "a", "z"))))
        .isEmpty();
  }
}
