package io.troupe.gateway.fs;

import static io.troupe.actors.ask.AsyncResultCombinators.failed;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;
import static io.troupe.actors.ask.AsyncResultCombinators.recover;
import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Runs the requests of one {@link VolumeFileSystem#fetch}, without a thread switch between them.
 * Confined to the gateway actor.
 */
record FileFetcher(VolumeGatewayActor.Handler handler, GatewayRequest.Fetch request) {

  CompletionStage<Result<FetchedFile>> start() {
    return then(
        handler.start(new GatewayRequest.Lookup(request.directory(), request.name())),
        found ->
            found.isRegular()
                ? recover(fetch(found.inode()), Errno.ENOENT, _ -> changed())
                : failed(Errno.ENOENT, "the name is not that of a regular file"));
  }

  private static <T> CompletionStage<Result<T>> changed() {
    return failed(Errno.ESTALE, "another client has just removed or truncated the file");
  }

  private CompletionStage<Result<FetchedFile>> fetch(long inode) {
    CompletionStage<Result<Done>> allowed =
        handler.start(new GatewayRequest.MayOpen(inode, request.uid(), PermissionBits.READ));
    CompletionStage<Result<Optional<byte[]>>> xattr =
        recover(
            handler
                .start(new GatewayRequest.GetXattr(inode, request.xattr()))
                .thenApply(value -> value.map(Optional::of)),
            Errno.ENODATA,
            _ -> ok(Optional.empty()));
    return then(
        handler.start(new GatewayRequest.Open(inode)),
        file ->
            then(allowed, _ -> then(xattr, value -> readIfSmall(file, value)))
                .whenComplete(
                    (result, _) -> {
                      if (!(result instanceof Result.Ok<FetchedFile>(FetchedFile.Open _))) {
                        release(file);
                      }
                    }));
  }

  private CompletionStage<Result<FetchedFile>> readIfSmall(
      OpenedFile file, Optional<byte[]> xattr) {
    if (file.attributes().sizeBytes() > request.maxBytes()) {
      return ok(new FetchedFile.Open(file.attributes(), xattr, file.handle()));
    }
    byte[] content = new byte[(int) file.attributes().sizeBytes()];
    CompletionStage<Result<Integer>> read =
        content.length == 0
            ? ok(0)
            : handler.start(
                new GatewayRequest.Read(file.handle(), 0, MemorySegment.ofArray(content)));
    return then(
        read,
        length ->
            length == content.length
                ? ok(new FetchedFile.Whole(file.attributes(), xattr, content))
                : changed());
  }

  /** Nothing was written through the handle, so the result does not matter. */
  private void release(OpenedFile file) {
    var unused = handler.start(new GatewayRequest.Release(file.handle()));
  }
}
