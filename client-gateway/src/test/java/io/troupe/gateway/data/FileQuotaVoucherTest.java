package io.troupe.gateway.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.quota.WriteQuotaVoucher;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

final class FileQuotaVoucherTest {
  private final FileQuotaVoucher voucher = new FileQuotaVoucher(7);
  private final List<FileQuotaVoucher.VoucherRequest> returned = new ArrayList<>();

  private CompletableFuture<Result<Done>> extend(
      long end, CompletionStage<Result<WriteQuotaVoucher>> answer) {
    return voucher
        .extend(0, 0, end, voucherRequest -> answer, returned::add, () -> 0)
        .toCompletableFuture();
  }

  @Test
  void busyReplyReturnsSpareQuotaAndReachesAllWaitingWrites() {
    extend(10, CompletableFuture.completedStage(Result.ok(new WriteQuotaVoucher(0, 100))))
        .join()
        .orThrow();
    assertThat(voucher.admits(0, 10)).isTrue();
    CompletableFuture<Result<WriteQuotaVoucher>> answer = new CompletableFuture<>();
    List<CompletableFuture<Result<Done>>> writes =
        List.of(extend(200, answer), extend(300, new CompletableFuture<>()));

    answer.complete(Result.failed(Errno.EBUSY));

    assertThat(writes).allMatch(write -> FileQuotaVoucher.isBusy(write.join()));
    assertThat(returned)
        .extracting(FileQuotaVoucher.VoucherRequest::reachBytes)
        .containsExactly(10L);
    assertThat(voucher.admits(0, 11)).isFalse();
  }
}
