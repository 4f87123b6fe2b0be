package io.troupe.node.login;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Turns an authenticated NAME@DOMAIN into the account name NAME: {@code troupe.login.domain}. */
final class UserNameDomainStripper {
  private final String domain;
  private final Pattern address;

  UserNameDomainStripper(String domain) {
    if (!domain.matches("[\\p{L}\\p{N}._-]+")) {
      throw new IllegalArgumentException(
          LoginSettings.SECTION + ".domain must be one domain without @, such as example.org");
    }
    this.domain = domain;
    // Folds only ASCII. equalsIgnoreCase would also match another domain with a dotless i.
    this.address = Pattern.compile("([^@]+)@" + Pattern.quote(domain), Pattern.CASE_INSENSITIVE);
  }

  Authentication.Check appliedTo(Authentication.Check check) {
    return (proof, now) -> {
      Verdict verdict = check.of(proof, now);
      // In a password directory, bob and bob@example.org can be different people.
      return verdict instanceof Verdict.Proven proven && !(proof instanceof Proof.Password)
          ? accountName(proven.user(), proof)
          : verdict;
    };
  }

  private Verdict accountName(String user, Proof proof) {
    Matcher matcher = address.matcher(user);
    if (matcher.matches()) {
      return new Verdict.Proven(matcher.group(1));
    }
    // A token provider may serve other organizations too, so its names always need the domain.
    return user.contains("@") || proof instanceof Proof.Token
        ? new Verdict.Refused("the user name must have the form NAME@" + domain)
        : new Verdict.Proven(user);
  }
}
