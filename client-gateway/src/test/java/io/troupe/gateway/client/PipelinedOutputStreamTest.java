package io.troupe.gateway.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.troupe.actors.errors.Done;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests the number and size of a stream's chunks in flight. */
final class PipelinedOutputStreamTest {
  private static final int MIB = 1 << 20;

  private final List<Integer> lengths = new ArrayList<>();
  private final List<CompletableFuture<Done>> answers = new ArrayList<>();

  private PipelinedOutputStream stream(int window) {
    return new PipelinedOutputStream(
        window,
        piece -> {
          lengths.add(piece.remaining());
          answers.add(new CompletableFuture<>());
          return answers.getLast();
        });
  }

  @Test
  void pipelinesFullChunks() throws IOException {
    PipelinedOutputStream out = stream(PipelinedOutputStream.PIPELINED);
    out.write(1);

    out.write(new byte[4 * MIB + 10]);

    assertThat(lengths).containsExactly(1, MIB, MIB, MIB, MIB);
    List.copyOf(answers).reversed().forEach(answer -> answer.complete(Done.DONE));
    assertThat(lengths).containsExactly(1, MIB, MIB, MIB, MIB, 10);
  }

  @Test
  void delaysAChunkWhileTheWindowIsFull() throws IOException {
    PipelinedOutputStream out = stream(PipelinedOutputStream.SERIAL);
    out.write(1);

    out.write(new byte[MIB]);

    assertThat(lengths).containsExactly(1);
    answers.getFirst().complete(Done.DONE);
    assertThat(lengths).containsExactly(1, MIB);
  }

  @Test
  void reportsTheFailureOfAnEarlierChunk() throws IOException {
    PipelinedOutputStream out = stream(PipelinedOutputStream.PIPELINED);
    out.write(1);
    out.write(new byte[MIB]);

    answers.getLast().complete(Done.DONE);
    answers.getFirst().completeExceptionally(new IllegalStateException("refused"));

    assertThatIOException().isThrownBy(out::flush);
  }
}
