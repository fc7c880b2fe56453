npx --no-install ottla exec --nodes 3 --topics orders:3,invoices:3 \
  --set auto.create.topics.enable=false --set compression.type=lz4 \
  --users billing,shop \
  --acls 'billing read topic orders' --acls 'billing write topic invoices' \
  --acls 'billing read group billing' \
  --acls 'shop write topic orders' --acls 'shop write transactional-id shop' \
  -- "$@"
