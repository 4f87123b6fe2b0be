package io.troupe.gateway.nio;

import java.nio.file.ProviderMismatchException;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.UserPrincipal;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.attribute.UserPrincipalNotFoundException;

/** Looks up users and groups by numeric id, because a volume stores no names. */
final class NumericPrincipalLookup extends UserPrincipalLookupService {
  /** A user, identified by uid. */
  record User(int id) implements UserPrincipal {
    @Override
    public String getName() {
      return Integer.toUnsignedString(id);
    }

    @Override
    public String toString() {
      return getName();
    }
  }

  /** A group, identified by gid. */
  record Group(int id) implements GroupPrincipal {
    @Override
    public String getName() {
      return Integer.toUnsignedString(id);
    }

    @Override
    public String toString() {
      return getName();
    }
  }

  static int id(UserPrincipal principal) {
    return switch (principal) {
      case User u -> u.id();
      case Group g -> g.id();
      default ->
          throw new ProviderMismatchException(
              principal.getName()
                  + " belongs to another file system; look up its numeric id in this one");
    };
  }

  private static int id(String name) throws UserPrincipalNotFoundException {
    try {
      return Integer.parseUnsignedInt(name);
    } catch (NumberFormatException e) {
      throw new UserPrincipalNotFoundException(name);
    }
  }

  @Override
  public UserPrincipal lookupPrincipalByName(String name) throws UserPrincipalNotFoundException {
    return new User(id(name));
  }

  @Override
  public GroupPrincipal lookupPrincipalByGroupName(String group)
      throws UserPrincipalNotFoundException {
    return new Group(id(group));
  }
}
