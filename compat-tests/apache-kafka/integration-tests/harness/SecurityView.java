package harness;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.token.delegation.TokenInformation;
import org.apache.kafka.metadata.DelegationTokenData;
import org.apache.kafka.metadata.authorizer.StandardAcl;

/** Stands in for Authorizer, DelegationTokenCache and CredentialCache. */
record SecurityView(OttlaNode node) implements View {
  record CredentialsView(OttlaNode node, ScramMechanism mechanism) implements View {
    public ScramCredential get(String user) throws IOException {
      var credentialsByUser = node.image().scram().mechanisms().getOrDefault(mechanism, Map.of());
      var credential = credentialsByUser.get(user);
      return credential == null ? null : credential.toCredential();
    }
  }

  public View cache(String mechanism, Class<?> credentialClass) {
    return new CredentialsView(node, ScramMechanism.fromMechanismName(mechanism));
  }

  public List<TokenInformation> tokens() throws IOException {
    var tokens = node.image().delegationTokens().tokens().values();
    return tokens.stream().map(DelegationTokenData::tokenInformation).toList();
  }

  public List<AclBinding> acls(AclBindingFilter filter) throws IOException {
    var acls = node.image().acls().acls().values();
    return acls.stream().map(StandardAcl::toBinding).filter(filter::matches).toList();
  }

  /** Throws if it fails, so there are no futures left for the test to check. */
  public List<?> createAcls(Object context, List<AclBinding> acls) throws Exception {
    try (Admin admin = connectToController()) {
      admin.createAcls(acls).all().get();
    }
    return List.of();
  }

  /** Reports a failure like {@link #createAcls}. */
  public List<?> deleteAcls(Object context, List<AclBindingFilter> filters) throws Exception {
    try (Admin admin = connectToController()) {
      admin.deleteAcls(filters).all().get();
    }
    return List.of();
  }

  private Admin connectToController() {
    String address = "localhost:" + node.settings.controllerPort();
    return Admin.create(Map.of("bootstrap.controllers", address));
  }
}
