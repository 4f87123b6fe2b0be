package io.troupe.node.login.openid;

import com.typesafe.config.Config;
import io.troupe.node.login.Authentication;
import io.troupe.node.login.LoginSettings;
import io.troupe.node.login.Servers;
import java.io.IOException;
import java.net.URI;

/** {@code openid}: an ID token of the provider, or an access token that is a JWT. */
public final class OpenIdAuthentication implements Authentication {
  @Override
  public String name() {
    return "openid";
  }

  @Override
  public Check open(Config config) throws IOException {
    URI issuer =
        Servers.address(
            LoginSettings.SECTION + ".openid.issuer",
            LoginSettings.required(config, "openid.issuer"),
            "http");
    return new OpenIdTokenValidator(
        issuer.toString(),
        LoginSettings.required(config, "openid.audience"),
        LoginSettings.names(config, "openid.clients"),
        LoginSettings.required(config, "openid.claim"),
        new OpenIdSigningKeyCache(issuer, Servers.tls(config)));
  }
}
