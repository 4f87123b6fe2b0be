import io.troupe.actors.policy.*;

/** Authorization: only the key "archivist" may delete or rename, except names that end in .tmp. */
public class NoDelete implements AuthorizationPolicy {
  public String name() {
    return "no-delete";
  }

  public boolean permits(AccessRequest request) {
    return request.operation() != AccessOperation.DELETE
        || request.name().endsWith(".tmp")
        || request.key().equals("archivist");
  }
}
