# This Ansible playbook renders a template once for each host, so that 'kraftctl validate' can check
# and compare the nodes. It does not connect to any host, and it does not run your role's tasks.
#
# Save the playbook next to your own playbook, so that Ansible finds the same group_vars:
#
#   kraftctl help ansible > kraftctl-render.yml
#   ansible-playbook -i inventory.ini kraftctl-render.yml \
#     -e kraftctl_hosts=kafka -e kraftctl_template=roles/kafka/templates/server.properties.j2
#   kraftctl validate --cluster --kafka-version 4.3 kraftctl-rendered
#
# Pass your own Kafka version, because the rendered files do not show it. With --cluster, the nodes are
# compared even if they list different controllers, so render only the hosts of one cluster.
#
# Variables (paths are relative to this playbook):
#   kraftctl_template  The template. For an installed collection, start with ansible_collections/.
#   kraftctl_hosts     The hosts that get the template, as a group or a pattern (default: all).
#   kraftctl_output    The directory for the rendered files (default: kraftctl-rendered).
#
# If controllers and brokers have separate templates, run the playbook once for each template.
#
# The template can use your inventory, and the defaults and vars of its role. The facts about a
# host's name and address are derived from the inventory, and ansible_os_family is assumed to be
# Debian. Use -e to pass other facts, and the variables that your own playbook or tasks set.
#
# The rendered files can contain secrets. Only you can read them, and Git ignores them.

- name: Render a Kafka configuration for each host
  hosts: "{{ kraftctl_hosts | default('all') }}"
  gather_facts: false
  any_errors_fatal: true

  vars:
    kraftctl_source: >-
      {{ lookup('ansible.builtin.first_found', {
        'files': [kraftctl_template],
        'paths': [playbook_dir] + lookup('ansible.builtin.config', 'COLLECTIONS_PATHS', wantlist=true) | flatten,
      }) }}
    kraftctl_role: "{{ kraftctl_source | dirname | regex_replace('^(.*)/templates(/.*)?$', '\\1') }}"
    kraftctl_directory: "{{ [playbook_dir, kraftctl_output | default('kraftctl-rendered')] | path_join }}"

    # One host can run several nodes, so a file is named HOST@ROLE-TEMPLATE.
    kraftctl_name: "{{ kraftctl_source | basename | regex_replace('[.](j2|jinja2?)$', '') }}"
    kraftctl_suffix: >-
      @{{ kraftctl_role | basename }}-{{ kraftctl_name }}{{
      '' if kraftctl_name is search('[.](properties|ya?ml)$') else '.properties' }}

  tasks:
    - name: Render on this machine
      # These variables take precedence over those of the inventory and the role.
      vars:
        ansible_connection: local
        ansible_become: false
        ansible_python_interpreter: "{{ ansible_playbook_python }}"
      block:
        - name: Derive the facts of all hosts from the inventory
          ansible.builtin.set_fact:
            ansible_facts: "{{ kraftctl_facts }}"
            ansible_hostname: "{{ kraftctl_facts.hostname }}"
            ansible_nodename: "{{ kraftctl_facts.nodename }}"
            ansible_fqdn: "{{ kraftctl_facts.fqdn }}"
            ansible_default_ipv4: "{{ kraftctl_facts.default_ipv4 }}"
            ansible_os_family: "{{ kraftctl_facts.os_family }}"
          vars:
            kraftctl_derived:
              os_family: "{{ hostvars[item].ansible_os_family | default('Debian') }}"
              hostname: "{{ hostvars[item].ansible_hostname | default(hostvars[item].inventory_hostname_short) }}"
              nodename: "{{ hostvars[item].ansible_nodename | default(item) }}"
              fqdn: "{{ hostvars[item].ansible_fqdn | default(item) }}"
              default_ipv4: >-
                {{ hostvars[item].ansible_default_ipv4
                | default({'address': hostvars[item].ansible_host | default(item)}) }}
            # Real facts from a fact cache take precedence.
            kraftctl_facts: "{{ kraftctl_derived | combine(hostvars[item].ansible_facts | default({})) }}"
          loop: "{{ groups.all }}"
          delegate_to: "{{ item }}"
          delegate_facts: true
          run_once: true

        - name: Create the output directory
          ansible.builtin.file:
            path: "{{ kraftctl_directory }}"
            state: directory
          run_once: true

        - name: Keep the rendered files out of Git
          ansible.builtin.copy:
            content: "/.gitignore\n/*@*\n"
            dest: "{{ kraftctl_directory }}/.gitignore"
            mode: "0600"
            force: false
          run_once: true

        - name: Remove the files of an earlier run, which may have had other hosts
          ansible.builtin.file:
            path: "{{ item }}"
            state: absent
          loop: "{{ query('ansible.builtin.fileglob', kraftctl_directory ~ '/*' ~ kraftctl_suffix) }}"
          run_once: true

        - name: Render the template
          ansible.builtin.template:
            src: "{{ kraftctl_source }}"
            dest: "{{ kraftctl_directory }}/{{ inventory_hostname }}{{ kraftctl_suffix }}"
            mode: "0600"
          diff: false

    - name: Stop before the tasks of the role
      ansible.builtin.meta: end_play

    # Ansible loads the variables of an imported role when it parses the playbook.
    - name: Load the defaults and vars of the role
      ansible.builtin.import_role:
        name: "{{ kraftctl_role }}"
      when: false
