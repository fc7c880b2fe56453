export default {
  testMatch: 'shared.spec.mjs',
  // Playwright puts the named group into the variable SHOP_URL.
  webServer: { command: 'node website.mjs', wait: { stdout: /listening on (?<shop_url>\S+)/ } },
};
